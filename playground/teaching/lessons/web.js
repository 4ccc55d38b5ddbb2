// A lesson as a web page: nothing after an open question is shown, and a bet plays the run that decides it.
(() => {
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];

  function reveal() {
    let isAhead = false;
    for (const section of all("main > section")) {
      section.hidden = isAhead;
      isAhead ||= section.querySelector("fieldset[data-page]:not(.answered)") !== null;
    }
  }

  function press(player, ...keys) {
    for (const key of keys) player?.dispatchEvent(new KeyboardEvent("keydown", { key }));
  }

  function play(holder) {
    press(holder.querySelector(":scope > .clip > .player"), "Home", " ");
  }

  // Until it is played, a clip is the picture of the moment and of the service that the text speaks of.
  for (const clip of all(".clip")) {
    const [player, { service, rest }] = [clip.firstElementChild, clip.dataset];
    const pose = () => press(player, ..."s".repeat(service), rest);
    new MutationObserver(pose).observe(player, { childList: true });
  }

  // The same rule as in prediction.py: a number may be off by its tolerance, and a word may be in any case.
  function agrees(given, { truth, tolerance }) {
    const [number, wanted] = [given.replace(/[% ]+$/, ""), truth].map((text) => (text === "" ? NaN : Number(text)));
    if (!Number.isNaN(number - wanted)) return Math.abs(number - wanted) <= tolerance * Math.abs(wanted);
    return given.replace(/^"+|"+$/g, "").toLowerCase() === truth.toLowerCase();
  }

  // The name of the verdict that a typed answer gets.
  function compare(question) {
    const given = question.querySelector("input").value.trim();
    const verdict = (name) => document.querySelector(`[data-of="${question.dataset.page}"][data-bet="${name}"]`);
    verdict("wrong").querySelector(".bad").lastChild.textContent = ` ${given}`;
    if (given === "" || given === "?") return "?";
    const { truth, tolerance } = verdict("right").dataset;
    if (agrees(given, { truth, tolerance: 0 })) return "right";
    if (!agrees(given, { truth, tolerance })) return "wrong";
    const reply = verdict("close").querySelector(".good");
    reply.dataset.words ??= reply.lastChild.textContent;
    reply.lastChild.textContent = reply.dataset.words.replace("…", given);
    return "close";
  }

  function bet(question, button) {
    const name = button.value === "typed" ? compare(question) : button.value;
    question.classList.add("answered");
    for (const each of all("button", question)) each.setAttribute("aria-pressed", each === button);
    for (const verdict of all(`[data-of="${question.dataset.page}"]`)) {
      verdict.hidden = verdict.dataset.bet !== name;
    }
    reveal();
    const result = question.parentElement.nextElementSibling;
    result.scrollIntoView({ behavior: "smooth" });
    play(result);
  }

  for (const question of all("fieldset[data-page]")) {
    for (const button of all("button", question)) button.addEventListener("click", () => bet(question, button));
    question.querySelector("input")?.addEventListener("keydown", (event) => {
      if (event.key === "Enter") bet(question, question.querySelector("button"));
    });
  }
  for (const fold of all("aside > details")) fold.addEventListener("toggle", () => fold.open && play(fold));
  reveal();
})();
