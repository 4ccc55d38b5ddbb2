// A lesson as a web page. It shows one scene at a time: a section with the caption, and the clip of the same index.
(async () => {
  "use strict";

  const LEAST_CELL = 7; // Pixels. With narrower cells, the picture for phones is shown.
  const FEW_FRAMES = 4; // A clip with no more frames than this is over before one could call it playing.
  const LAST_FRAME_HOLD = 0.5; // Seconds between the end of a run and the next scene.
  const NO_IDEA = "?";

  const one = (selector, within = document) => within.querySelector(selector);
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];
  const { Screen, readCells, unpack } = globalThis.playgroundCells;
  const main = one("main");
  const { frame: frameSeconds, clips, ...table } = await unpack(main.dataset.clips);
  const scenes = all(".captions > section");
  const screen = new Screen(readCells(table), one(".screen canvas"));
  const slider = one(".transport input");
  const nextButton = one(".next");

  const bets = new Map(); // The name of the verdict, by the page of the question.
  let current = 0;
  let frame = 0;
  let timer = 0; // 0 unless the clip is playing.

  // ---------------------------------------------------------------- the clip

  /** A row is its text, then pairs of an ink and a count of cells. */
  function columnsOf(numbers) {
    const [, ...runs] = table.rows[numbers[0]];
    return runs.filter((_, place) => place % 2).reduce((sum, count) => sum + count);
  }

  function paint() {
    const room = one(".screen");
    const [wide, narrow] = clips[current][frame];
    const numbers = room.clientWidth / columnsOf(wide) >= LEAST_CELL ? wide : narrow;
    const columns = columnsOf(numbers);
    const hasFixedHeight = getComputedStyle(room).contain === "size";
    const widest = hasFixedHeight ? (room.clientHeight * columns) / (2 * numbers.length) : Infinity;
    screen.show(numbers, columns, Math.min(room.clientWidth, widest));
    // A screen reader gets the picture's text.
    screen.canvas.textContent = numbers.map((number) => table.rows[number][0].replaceAll("\0", "")).join("\n");
  }

  function showFrame(number) {
    const scene = scenes[current];
    const isLong = clips[current].length > FEW_FRAMES;
    const isUnanswered = one("fieldset:not(.answered)", scene) !== null;
    frame = number;
    scene.classList.toggle("started", frame > 0 || timer !== 0);
    slider.max = clips[current].length - 1;
    slider.value = frame;
    slider.hidden = !isLong || isUnanswered;
    one(".replay").hidden = !isLong || scene.dataset.plays !== "on-arrival";

    const labels = nextButton.dataset;
    const startsRun = scene.dataset.plays === "on-leaving" && isLong && !isUnanswered;
    const runLabel = timer ? labels.skip : labels.play;
    nextButton.textContent = scene.dataset.next ?? (startsRun ? runLabel : labels.next);
    nextButton.disabled = neighbour(1) === undefined && scene.dataset.plays !== "on-leaving";
    paint();
  }

  function pause() {
    clearTimeout(timer);
    timer = 0;
  }

  /** Plays from a frame on. A run that the reader has started leads to the next scene. */
  function play(number) {
    pause();
    if (number < clips[current].length - 1) {
      timer = setTimeout(() => play(number + 1), 1000 * frameSeconds);
    } else if (scenes[current].dataset.plays === "on-leaving" && neighbour(1) !== undefined) {
      timer = setTimeout(() => turn(1), 1000 * LAST_FRAME_HOLD);
    }
    showFrame(number);
  }

  // ---------------------------------------------------------------- the scenes

  /** Whether a verdict or a counter-run is for the reader's bet. */
  const isForBet = ({ dataset }) => dataset.of === undefined || dataset.bet === (bets.get(dataset.of) ?? NO_IDEA);

  function neighbour(direction) {
    let index = current + direction;
    while (scenes[index] && !isForBet(scenes[index])) index += direction;
    return scenes[index] && index;
  }

  function showScene(index, isForwards) {
    pause();
    current = index;
    const scene = scenes[current];
    for (const other of scenes) other.hidden = other !== scene;
    for (const verdict of all("aside[data-of]", scene)) verdict.hidden = !isForBet(verdict);

    const counted = scenes.filter((other) => other.dataset.of === undefined);
    const place = scenes.slice(0, current + 1).filter((other) => counted.includes(other)).length;
    const progress = one(".progress");
    progress.textContent = progress.dataset.format.replace("{0}", place).replace("{1}", counted.length);
    one(".back").disabled = current === 0;
    main.classList.toggle("finished", neighbour(1) === undefined);
    history.replaceState(null, "", `#${place}`);
    scrollTo(0, 0);
    one(".captions").scrollTo(0, 0);

    const wantsMotion = !matchMedia("(prefers-reduced-motion: reduce)").matches;
    if (scene.dataset.plays !== "on-arrival") showFrame(0);
    else if (isForwards && wantsMotion) play(0);
    else showFrame(clips[current].length - 1);
  }

  function turn(direction) {
    const index = neighbour(direction);
    if (index !== undefined) showScene(index, direction > 0);
  }

  /** Plays the scene's run if it has one, and otherwise turns to the next scene. A second call skips the run. */
  function goOn() {
    if (scenes[current].dataset.plays !== "on-leaving" || timer) return turn(1);
    one(".screen").scrollIntoView({ block: "nearest" });
    play(frame < clips[current].length - 1 ? frame : 0);
  }

  /** Opens the scene whose number is in the address, so that reloading the page keeps the place. */
  function showAddress() {
    const counted = scenes.filter((scene) => scene.dataset.of === undefined);
    showScene(scenes.indexOf(counted[Number(location.hash.slice(1)) - 1] ?? scenes[0]), false);
  }

  // ---------------------------------------------------------------- bets

  // The same rule as in prediction.py: a number may be off by its tolerance, and a word may be in any case.
  function agrees(given, { truth, tolerance }) {
    const [number, wanted] = [given.replace(/[% ]+$/, ""), truth].map((text) => (text === "" ? NaN : Number(text)));
    if (!Number.isNaN(number - wanted)) return Math.abs(number - wanted) <= tolerance * Math.abs(wanted);
    return given.replace(/^"+|"+$/g, "").toLowerCase() === truth.toLowerCase();
  }

  // The name of the verdict that a typed answer gets.
  function compare(question) {
    const given = one("input", question).value.trim();
    const verdict = (name) => one(`aside[data-of="${question.dataset.page}"][data-bet="${name}"]`);
    one(".bad", verdict("wrong")).lastChild.textContent = ` ${given}`;
    if (given === "" || given === NO_IDEA) return NO_IDEA;
    const { truth, tolerance } = verdict("right").dataset;
    if (agrees(given, { truth, tolerance: 0 })) return "right";
    if (!agrees(given, { truth, tolerance })) return "wrong";
    const reply = one(".good", verdict("close"));
    reply.dataset.words ??= reply.lastChild.textContent;
    reply.lastChild.textContent = reply.dataset.words.replace("…", () => given);
    return "close";
  }

  function bet(question, button) {
    bets.set(question.dataset.page, button.value === "typed" ? compare(question) : button.value);
    question.classList.add("answered");
    for (const other of all("button", question)) other.setAttribute("aria-pressed", other === button);
    nextButton.focus({ preventScroll: true });
    pause();
    goOn();
  }

  // ---------------------------------------------------------------- input

  /** The keys are those of the terminal: Enter, the number of an answer, and the key that a caption names. */
  function pressKey(event) {
    const { key, target } = event;
    const scene = scenes[current];
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (target.matches("fieldset input")) {
      if (key !== "Enter") return;
      event.preventDefault();
      return one("button", target.parentElement).click();
    }
    if (key === "Enter" && target.matches("button, summary, a")) return;
    if (key.startsWith("Arrow") && target === slider) return;

    const option = all("fieldset button", scene).find((button) => one("kbd", button)?.textContent === key);
    if (option) option.click();
    else if (["Enter", "ArrowRight", scene.dataset.press].includes(key)) nextButton.click();
    else if (key === "ArrowLeft") turn(-1);
  }

  for (const question of all("fieldset")) {
    for (const button of all("button", question)) button.onclick = () => bet(question, button);
  }
  nextButton.onclick = () => {
    const typed = one("fieldset:not(.answered) input", scenes[current]);
    if (typed?.value) one("button", typed.parentElement).click();
    else goOn();
  };
  one(".back").onclick = () => turn(-1);
  one(".replay").onclick = () => play(0);
  slider.oninput = () => {
    pause();
    showFrame(slider.valueAsNumber);
  };
  // After a click on a button, Enter should still go on, and not repeat that button.
  main.addEventListener("click", ({ target, detail }) => detail && target.closest(".back, .replay, summary")?.blur());
  addEventListener("keydown", pressKey);
  addEventListener("hashchange", showAddress);
  main.classList.add("ready");
  showAddress();
  new ResizeObserver(() => requestAnimationFrame(paint)).observe(one(".screen"));
})();
