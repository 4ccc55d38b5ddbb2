// Plays what film.py has written down. All that is shown is a function of the branch, the view, the service, the picked
// node and the time. Times are microseconds. Texts of a run only ever become text nodes or pixels, never markup.
(() => {
  "use strict";

  const SPEEDS = [0.001, 0.005, 0.02, 0.1, 0.5, 1, 5, 20]; // Virtual seconds a second.
  const COLOURS = ["#2b8fd0", "#e69f00", "#009e73", "#cc79a7", "#8b7be8"];
  const SHAPES = ["M-5 0a5 5 0 1 0 10 0a5 5 0 1 0-10 0", "M-5-5h10v10h-10z", "M0-6l6 11h-12z", "M0-6l6 6-6 6-6-6z"];
  const CROSS = "M-4-6l4 4 4-4 2 2-4 4 4 4-2 2-4-4-4 4-2-2 4-4-4-4z";
  const HARM = { down: "▼", trouble: "▼", wrong: "✗" };
  const TICKS = { ...HARM, up: "▲", healed: "▲" };
  const SIGNS = { pass: "✓", fail: "✗", expected: "!", unknown: "?" };
  const OUT = ["down", "paused", "off"];
  const LONG_FLIGHT = 100000;
  const MOST_DRAWN = 200; // Messages on the map.
  const FEW_KINDS = 6; // Of more kinds of messages, the legend has those of the moment.
  const WIDEST_CELL = 13; // Pixels.
  const NARROWEST_CELL = 7; // Pixels. The tiles shrink no further to make room for the impact table.
  const AROUND = 40; // Events before and after the present one.

  const { DARK, Screen, readCells, unpack } = globalThis.playgroundCells;

  const SKELETON = `
    <div class="row"><b class="title"></b><b class="verdict"></b></div>
    <div class="row branches" role="group" aria-label="Branches"></div>
    <div class="row">
      <div class="row views" role="group" aria-label="View"></div>
      <div class="row services" role="group" aria-label="Services"></div>
    </div>
    <div class="stage">
      <div class="board">
        <div class="strips"></div>
        <div class="tiles"></div>
        <div class="impact" tabindex="0" role="region" aria-label="Impact of each action"></div>
        <div class="told"><b>What happened</b><div class="story"></div></div>
      </div>
      <div class="chart">
        <svg class="map" viewBox="0 0 440 380" role="img" aria-label="The nodes and their messages">
          <g class="links"/><g class="flights"/><g class="nodes"/>
        </svg>
        <div class="legend dim"></div>
      </div>
      <div class="side"><div class="status"></div><div class="events" aria-label="Events"></div></div>
      <div class="transport">
        <div class="timeline" role="slider" tabindex="0" aria-label="Time">
          <div class="course"></div><span class="cursor"></span>
        </div>
        <div class="row">
          <button data-key="p" title="Previous important event (p)" aria-label="Previous important event">«</button>
          <button data-key="ArrowLeft" title="Previous event (←)" aria-label="Previous event">‹</button>
          <button data-key=" " class="play"></button>
          <button data-key="ArrowRight" title="Next event (→)" aria-label="Next event">›</button>
          <button data-key="n" title="Next important event (n)" aria-label="Next important event">»</button>
          <select class="speed" aria-label="Speed"><option value="">slow near events</option></select>
          <span class="clock"></span>
        </div>
      </div>
    </div>
    <div class="dim">▼ fault · ▲ repair · ✗ violation · ! expected anomaly · | other important event.
      <span class="hint"></span> <span class="omitted"></span>
      <div class="keys">Keys: space play · ← → event · p n important event · Home End · - + speed · m tiles or map ·
        s service · b branch</div></div>
    <details class="checks"><summary>Checks at the end of the run</summary><div class="results"></div></details>
    <details class="again"><summary>Continue this run in a terminal</summary><code class="line"></code></details>`;

  function filled(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    element.append(...children);
    return element;
  }
  const html = (tag, attributes, ...children) => filled(document.createElement(tag), attributes, children);
  const svg = (tag, attributes, ...children) =>
    filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
  const seconds = (at) => (at / 1e6).toFixed(4);
  const clamp = (value, low, high) => Math.max(low, Math.min(high, value));
  const between = (a, b, share) => ({ x: a.x + (b.x - a.x) * share, y: a.y + (b.y - a.y) * share });
  const look = (kind) => ({ d: SHAPES[kind % SHAPES.length], fill: COLOURS[kind % COLOURS.length] });

  // ---------------------------------------------------------------- the film

  /** How many of the items, which are sorted by time, are not later than `at`. */
  function countUpTo(items, at) {
    let [low, high] = [0, items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (items[middle].at <= at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
  const valueAt = (track, at) => track[countUpTo(track, at) - 1]?.value;

  function readTrack({ gaps, values }) {
    let at = 0;
    return gaps.map((gap, place) => ({ at: (at += gap), value: values[place] }));
  }

  /** A lost message flies as long as a usual one, so that it can be seen; one that was lost at once gets halfway. */
  function readService({ name, leader, machines, messages: { routes, route, gaps, took } }, until) {
    const durations = Float64Array.from(took.filter(Boolean)).sort();
    const usual = durations[durations.length >> 1] ?? 1000;
    const kinds = [...new Set(routes.map(([kind]) => kind))];
    const flights = readTrack({ gaps, values: route }).map(({ at, value }, place) => {
      const [kind, source, target, lost] = routes[value];
      const arrives = at + (took[place] === null ? until - at + usual : took[place] || usual / 2);
      const reach = !lost ? 1 : took[place] ? 0.78 : 0.45;
      return { at, arrives, gone: arrives + (lost ? usual : 0), reach, source, target, kind: kinds.indexOf(kind) };
    });
    const isLong = (each) => each.gone - each.at > LONG_FLIGHT;
    return {
      name, usual, kinds,
      leader: readTrack(leader),
      machines: new Map(machines.map(([node, track]) => [node, readTrack(track)])),
      short: flights.filter((each) => !isLong(each)),
      long: flights.filter(isLong),
    };
  }

  function readBranch(branch) {
    const event = ([at, sort, loud, service, node, text, source, isExpected]) => {
      const tone = isExpected ? "expected" : sort in HARM ? "harm" : "";
      return { at, sort, loud, service, node, text, source, tone };
    };
    return {
      ...branch,
      links: readTrack(branch.links),
      events: branch.events.map(event),
      services: branch.services.map((each) => readService(each, branch.until)),
      places: layOut(branch),
      board: readBoard(branch.board),
    };
  }

  /** A picture is stored as the rows that have changed, and gets all of its rows here. */
  function readBoard({ tiles, strips, beats, story, impact, ...table }) {
    const reel = ({ name, size, pictures }) => {
      let shown = [];
      const whole = ([at, words, changes]) => {
        shown = [...shown];
        for (const [y, number] of changes) shown[y] = number;
        return { at, value: { words, rows: shown } };
      };
      return { name, size, pictures: pictures.map(whole) };
    };
    return {
      impact,
      cells: readCells(table),
      tiles: tiles.map(reel),
      strips: strips.map(reel),
      beats: beats.map(([at, lasts]) => ({ at, lasts })),
      story: story.map(([at, who, health, text]) => ({ at, who, health, text })),
    };
  }

  /** The servers on an ellipse, the clients in a row below it. */
  function layOut({ servers, clients }) {
    const height = clients.length ? 108 : 140;
    const server = (name, place) => {
      const angle = (2 * Math.PI * (servers.length % 2 ? place : place - 0.5)) / servers.length;
      const [x, y] = [220 + 165 * Math.sin(angle), 46 + height - height * Math.cos(angle)];
      return [name, { x, y, size: Math.min(24, 300 / servers.length), above: Math.cos(angle) > 0.1 }];
    };
    const client = (name, place) => {
      const x = (440 * (place + 0.5)) / clients.length;
      return [name, { x, y: 340, size: Math.min(17, 200 / clients.length), isClient: true }];
    };
    return new Map([...servers.map(server), ...clients.map(client)]);
  }

  function verdictOf(checks) {
    const having = (verdict) => checks.filter((each) => each[1] === verdict).map(([name]) => name).join(", ");
    if (having("fail")) return ["fail", `violated: ${having("fail")}`];
    const anomalies = having("expected") && `, with expected anomalies in ${having("expected")}`;
    if (having("unknown")) return ["unknown", `${anomalies ? "" : "no violation; "}undecided: ${having("unknown")}${anomalies}`];
    if (anomalies) return ["pass", `passed${anomalies}`];
    return ["pass", `all ${checks.length} checks pass`];
  }

  // ---------------------------------------------------------------- pictures of cells

  /** Shows the pictures of one tile, or of the strip of machines. */
  class Reel {
    constructor(reel, board) {
      this.reel = reel;
      this.screen = new Screen(board.cells);
      this.element = html("div", { class: "screen" }, this.screen.canvas);
    }

    /** `cell` is the greatest width of a character, in pixels. */
    show(at, cell) {
      const { name, size: [columns], pictures } = this.reel;
      const { rows, words } = valueAt(pictures, at) ?? pictures[0].value;
      const { canvas } = this.screen;
      if (!this.screen.show(rows, columns, Math.min(cell * columns, this.element.clientWidth))) return;
      canvas.textContent = canvas.ariaLabel = name ? `${name}: ${words}` : "The machines";
    }
  }

  // ---------------------------------------------------------------- the player

  class Player {
    constructor(root, { title, branches }) {
      root.innerHTML = SKELETON;
      this.root = root;
      this.branches = branches.map(readBranch);
      // Before the first action, the servers are only starting.
      this.now = this.branches[0].board.impact?.actions[0]?.at ?? 0;
      this.cell = WIDEST_CELL;
      this.frame = 0; // The request for the next picture; 0 while paused.
      this.part("title").textContent = title;
      const pace = (speed) => (speed < 1 ? `${1 / speed} times slower` : `${speed} × real time`);
      this.part("speed").append(...SPEEDS.map((value) => html("option", { value }, pace(value))));
      this.buttons("branches", branches.map((each) => `${each.name}: ${each.about}`), (n) => this.chooseBranch(n));
      this.buttons("views", ["Tiles", "Map of messages"], (number) => this.chooseView(number));
      this.chooseBranch(0);
      this.chooseView(0);
      this.listen();
    }

    part(name) {
      return this.root.querySelector(`.${name}`);
    }

    buttons(row, labels, choose) {
      const button = (label, number) => Object.assign(html("button", {}, label), { onclick: () => choose(number) });
      this.part(row).replaceChildren(...labels.map(button));
      this.part(row).hidden = labels.length < 2;
    }

    /** Marks a button of the row as pressed, and returns its item. The number wraps around. */
    chosen(row, items, number) {
      const place = number % items.length;
      [...this.part(row).children].forEach((each, other) => each.setAttribute("aria-pressed", other === place));
      return items[place];
    }

    /** The time stays, so that switching to and fro compares two branches. */
    chooseBranch(number) {
      this.branch = this.chosen("branches", this.branches, number);
      const names = this.branch.services.map((each) => each.name);
      this.buttons("services", names, (each) => this.chooseService(each));
      const { board } = this.branch;
      const [tiles, strips] = [board.tiles, board.strips].map((reels) => reels.map((each) => new Reel(each, board)));
      this.screens = [...tiles, ...strips];
      this.part("tiles").replaceChildren(...tiles.map((each) => each.element));
      this.part("strips").replaceChildren(...strips.map((each) => each.element));
      this.part("board").dataset.tiles = tiles.length > 3 ? "many" : tiles.length;
      this.drawVerdict();
      this.drawImpact();
      this.chooseService(Math.max(0, names.indexOf(this.service?.name)));
    }

    chooseView(number) {
      this.root.dataset.view = this.chosen("views", ["tiles", "map"], number);
      const aboutTiles = "The tiles are sampled; the map has every message at its exact time.";
      this.part("hint").textContent = this.showsMap ? "Pick a node to see only its events." : aboutTiles;
      this.pick("");
    }

    get showsMap() {
      return this.root.dataset.view === "map";
    }

    chooseService(number) {
      this.service = this.chosen("services", this.branch.services, number);
      this.pick("");
    }

    pick(node) {
      this.picked = node;
      const concerns = (each) => !node || !each.node || each.node.split(" ").includes(node);
      const isShown = (each) => each.sort === "wrong" || ["", this.service.name].includes(each.service);
      this.events = this.branch.events.filter(isShown).filter(concerns);
      this.marks = this.events.filter((each) => each.loud);
      this.drawn = {};
      this.drawCourse();
      this.show(this.now);
    }

    // -------------------------------------------------------------- input and time

    listen() {
      // On a page of its own the player has all keys; among other things, only while it has the focus.
      const keyboard = "playerPage" in document.body.dataset ? document : this.root;
      keyboard.addEventListener("keydown", (event) => {
        const isTaken = event.target.matches(event.key === " " ? "select, summary, button:focus-visible" : "select");
        if (isTaken || event.ctrlKey || event.metaKey || event.altKey) return;
        if (this.act(event.key)) event.preventDefault();
      });
      this.root.addEventListener("click", ({ target, detail }) => {
        const { key, node, at } = target.closest("[data-key], [data-node], [data-at]")?.dataset ?? {};
        if (key) this.act(key);
        if (node) this.pick(node === this.picked ? "" : node);
        if (at) this.seek(Number(at));
        if (detail && target.matches("button")) this.root.focus({ preventScroll: true }); // Space should play next.
      });
      const repaint = () => {
        this.cell = this.fittingCell();
        this.screens.forEach((each) => each.show(this.now, this.cell));
      };
      new ResizeObserver(() => requestAnimationFrame(repaint)).observe(this.root);
      addEventListener("resize", repaint);
      DARK.addEventListener("change", repaint);
      const timeline = this.part("timeline");
      timeline.onpointerdown = timeline.onpointermove = (event) => {
        if (event.buttons !== 1) return;
        timeline.setPointerCapture(event.pointerId);
        const [{ left, width }, { since, until }] = [timeline.getBoundingClientRect(), this.branch];
        this.seek(Math.round(since + ((event.clientX - left) / width) * (until - since)));
      };
    }

    /** The width of a character (pixels) at which one row of tiles leaves room for the table and the controls. */
    fittingCell() {
      const { impact, tiles, strips } = this.branch.board;
      const [board, table] = [this.part("board"), this.part("impact")];
      if (this.showsMap) return this.cell;
      if (!impact || getComputedStyle(table).order < 0) return WIDEST_CELL; // The table comes first.

      const above = board.getBoundingClientRect().top - this.root.getBoundingClientRect().top + this.root.offsetTop;
      const gaps = 3 * parseFloat(getComputedStyle(board).rowGap);
      const room = innerHeight - above - gaps - table.offsetHeight - this.part("transport").offsetHeight;
      const rows = tiles[0].size[1] + strips[0].size[1];
      return clamp(Math.floor(room / (2 * rows)), NARROWEST_CELL, WIDEST_CELL);
    }

    /** Does what a key means, and returns whether it means anything. */
    act(key) {
      const { since, until, services } = this.branch;
      const back = (items) => this.seek(items[countUpTo(items, Math.ceil(this.now) - 1) - 1]?.at ?? since);
      const forth = (items) => this.seek(items[countUpTo(items, this.now)]?.at ?? until);
      const speed = this.part("speed");
      const shift = (by) => (speed.selectedIndex = clamp(speed.selectedIndex + by, 0, SPEEDS.length));
      const action = {
        " ": () => (this.frame ? this.seek(this.now) : this.play()),
        ArrowLeft: () => back(this.events),
        ArrowRight: () => forth(this.events),
        p: () => back(this.marks),
        n: () => forth(this.marks),
        Home: () => this.seek(since),
        End: () => this.seek(until),
        "-": () => shift(-1),
        "+": () => shift(1),
        m: () => this.chooseView(this.showsMap ? 0 : 1),
        s: () => this.chooseService(services.indexOf(this.service) + 1),
        b: () => this.chooseBranch(this.branches.indexOf(this.branch) + 1),
      }[key];
      action?.();
      return Boolean(action);
    }

    /** Pauses at an instant. */
    seek(at) {
      cancelAnimationFrame(this.frame);
      this.frame = 0;
      this.show(at);
    }

    play() {
      let last = performance.now();
      const advance = (time) => {
        // A hidden tab gets no pictures, and must not jump when it returns.
        const at = this.after(clamp(time - last, 0, 100));
        last = time;
        this.frame = at < this.branch.until ? requestAnimationFrame(advance) : 0;
        this.show(at);
      };
      this.frame = requestAnimationFrame(advance);
      this.show(this.now < this.branch.until ? this.now : this.branch.since);
    }

    /** The instant after so many real milliseconds. A fast stretch does not run past the start of a slow one. */
    after(milliseconds) {
      const { beats } = this.branch.board;
      const next = this.showsMap || this.part("speed").value ? undefined : beats[countUpTo(beats, this.now)];
      return Math.min(next?.at ?? Infinity, this.now + milliseconds * 1000 * this.speed());
    }

    /** Virtual seconds a second. */
    speed() {
      return Number(this.part("speed").value) || (this.showsMap ? this.speedOfMap() : this.speedOfTiles());
    }

    /** Each picture stays as long as it would at the screen's automatic pace. */
    speedOfTiles() {
      const { beats } = this.branch.board;
      const place = countUpTo(beats, this.now);
      const [last, next] = [beats[place - 1], beats[place]];
      return last && next ? (next.at - last.at) / last.lasts / 1e6 : 1;
    }

    /** A message takes half a second near an important event, and time hurries between. */
    speedOfMap() {
      const near = this.marks.length ? this.marks : this.events;
      const place = countUpTo(near, this.now);
      const behind = this.now - (near[place - 1]?.at ?? this.branch.since);
      const ahead = (near[place]?.at ?? Infinity) - this.now;
      return Math.max(2 * this.service.usual, Math.min(behind, 3 * ahead)) / 1e6;
    }

    // -------------------------------------------------------------- drawing

    show(at) {
      const { since, until, links, places } = this.branch;
      this.now = clamp(at, since, until);
      const [now, end] = [seconds(this.now), seconds(until)];
      const states = [...places.keys(), ""].map((node) => [node, valueAt(this.service.machines.get(node), this.now)]);
      const roles = states.filter(([node, state]) => node && state).map(([node, [role, , leads]]) => [node, role, leads]);
      this.redraw("play", (isPlaying) => [isPlaying ? "Pause" : "Play"], Boolean(this.frame));
      this.redraw("links", this.links, roles.map(([node]) => node), valueAt(links, this.now));
      this.redraw("nodes", this.nodes, roles);
      this.redraw("status", this.status, states);
      this.screens.forEach((each) => each.show(this.now, this.cell));
      if (this.redraw("story", this.story, countUpTo(this.branch.board.story, this.now))) {
        this.part("story").scrollTop = this.part("story").scrollHeight;
      }
      if (this.redraw("events", this.lines, countUpTo(this.events, this.now))) {
        const [list, latest] = [this.part("events"), this.part("latest")];
        list.scrollTop = latest ? latest.offsetTop + latest.offsetHeight - 0.75 * list.clientHeight : 0;
      }
      this.part("flights").replaceChildren(...this.flights(this.flying(0)));
      const kinds = this.flying(5 * this.service.usual).map((each) => each.kind);
      this.redraw("legend", this.legend, this.service.kinds.length > FEW_KINDS && [...new Set(kinds)].sort());
      this.part("clock").textContent = `${now} s of ${end} s`;
      this.part("cursor").style.left = `${this.percent(this.now)}%`;
      const slider = { "aria-valuemin": seconds(since), "aria-valuemax": end, "aria-valuenow": now };
      filled(this.part("timeline"), slider, []);
    }

    /** Fills a part anew only if its inputs have changed, because a click needs its element to stay. */
    redraw(name, draw, ...inputs) {
      const key = JSON.stringify(inputs);
      if (this.drawn[name] === key) return false;
      this.drawn[name] = key;
      this.part(name).replaceChildren(...draw.apply(this, inputs));
      return true;
    }

    /** A line between every two servers, and to a client where something is wrong. An arrow shows a one-way cut. */
    links(nodes, troubled) {
      const troubles = new Map(troubled.map(([source, target, trouble]) => [`${source} ${target}`, trouble]));
      const link = (one, other) => {
        const [a, b] = [one, other].map((node) => this.branch.places.get(node));
        const both = [troubles.get(`${one} ${other}`), troubles.get(`${other} ${one}`)];
        const trouble = both.includes("cut") ? "cut" : (both.find(Boolean) ?? "");
        if (a.isClient || (b.isClient && !trouble)) return [];
        const line = svg("path", { class: `link ${trouble}`, d: `M${a.x} ${a.y}L${b.x} ${b.y}` });
        const direction = both[0] === both[1] ? "" : both[0] === trouble ? ` ${one}→${other}` : ` ${other}→${one}`;
        const isLabelled = trouble && !b.isClient && this.branch.servers.length <= 7;
        return isLabelled ? [line, svg("text", { class: "mark", ...between(a, b, 0.5) }, trouble + direction)] : [line];
      };
      return nodes.flatMap((one, place) => nodes.slice(place + 1).flatMap((other) => link(one, other)));
    }

    nodes(roles) {
      return roles.map(([node, role, leads]) => {
        const { x, y, size, above, isClient } = this.branch.places.get(node);
        const state = OUT.includes(role) ? "out" : leads ? "leads" : "";
        const classes = `node ${state} ${node === this.picked ? "picked" : ""}`;
        return svg(
          "g",
          { class: classes, "data-node": node, transform: `translate(${x} ${y})` },
          svg("rect", { x: -size, y: -size, width: 2 * size, height: 2 * size, rx: isClient ? 5 : size }),
          svg("text", { class: "name", y: 5 }, node),
          svg("text", { class: "role", y: above ? -size - 7 : size + 15 }, role || state),
        );
      });
    }

    /** The messages that are on the map now, or within `margin` of now. */
    flying(margin) {
      const [{ short, long }, from, to] = [this.service, this.now - margin, this.now + margin];
      const recent = short.slice(countUpTo(short, from - LONG_FLIGHT), countUpTo(short, to));
      const isVisible = ({ at, gone, target }) => at <= to && from < gone && this.branch.places.has(target);
      return long.concat(recent).filter(isVisible);
    }

    legend(only) {
      const entry = (shape, name) => html("span", {}, svg("svg", { viewBox: "-6 -6 12 12" }, svg("path", shape)), name);
      const { kinds } = this.service;
      const entries = (only || [...kinds.keys()]).map((kind) => entry(look(kind), kinds[kind]));
      return [entry({ d: CROSS, fill: "currentColor" }, "lost"), ...entries];
    }

    flights(flying) {
      const [{ places }, now] = [this.branch, this.now];
      return flying.slice(-MOST_DRAWN).map(({ at, arrives, reach, source, target, kind }) => {
        const [a, b] = [places.get(source), places.get(target)];
        const length = Math.hypot(b.x - a.x, b.y - a.y);
        const flown = reach * Math.min(1, (now - at) / (arrives - at));
        const { x, y } = between(a, b, (a.size + 6 + flown * (length - a.size - b.size - 6)) / length);
        return svg("path", { ...look(kind), ...(now >= arrives && { d: CROSS }), transform: `translate(${x} ${y})` });
      });
    }

    status(states) {
      const line = (node, [role, text]) => {
        const words = OUT.includes(role) ? [role, text].filter(Boolean).join("; ") : text || role || (node && "up");
        return html("div", {}, node && html("b", {}, `${node} `), words);
      };
      return states.filter(([, state]) => state).map(([node, state]) => line(node, state));
    }

    lines(count) {
      const first = Math.max(0, count - AROUND);
      return this.events.slice(first, count + AROUND).map(({ at, tone, loud, text, source }, place) => {
        const when = first + place >= count ? "ahead" : first + place === count - 1 ? "latest" : "";
        return html(
          "div",
          { class: `event ${when} ${loud ? "loud" : ""} ${tone}`, "data-at": at },
          html("time", {}, seconds(at)),
          html("span", {}, `${text} `, html("span", { class: "dim" }, source)),
        );
      });
    }

    story(count) {
      const line = ({ at, who, health, text }) =>
        html(
          "div",
          { class: `sentence ${who ? health : "action"}`, "data-at": at },
          html("time", {}, `${(at / 1e6).toFixed(2)} s`),
          html("span", {}, who && html("b", {}, `${who}: `), text),
        );
      const told = this.branch.board.story.slice(Math.max(0, count - AROUND), count);
      return told.length ? told.map(line) : [html("div", { class: "sentence dim" }, "Nothing has happened yet.")];
    }

    percent(at) {
      return (100 * (at - this.branch.since)) / (this.branch.until - this.branch.since || 1);
    }

    drawCourse() {
      const { leader, name } = this.service;
      const leaderships = leader.flatMap(({ at, value }, place) => {
        const [left, right] = [at, leader[place + 1]?.at ?? this.branch.until].map((each) => this.percent(each));
        const style = `left:${left}%;width:${right - left}%`;
        return value ? [html("span", { class: "leadership", style }, `${value} leads ${name}`)] : [];
      });
      // One tick of a sort in each place is all that can be seen.
      const slot = ({ at, sort, tone }) => `${Math.round(3 * this.percent(at))} ${sort} ${tone}`;
      const distinct = new Map(this.marks.map((each) => [slot(each), each]));
      const ticks = [...distinct.values()].map(({ at, sort, tone, node, text }) => {
        const attributes = { class: `tick ${tone}`, style: `left:${this.percent(at)}%` };
        const sign = tone === "expected" ? SIGNS.expected : (TICKS[sort] ?? "|");
        return html("span", { ...attributes, title: `${node} ${text}` }, sign);
      });
      this.part("course").replaceChildren(...leaderships, ...ticks);
    }

    /** The table covers the whole run, wherever the cursor is. A click on a row goes to its action. */
    drawImpact() {
      const { impact } = this.branch.board;
      this.part("impact").hidden = !impact;
      if (!impact) return;
      const { headings, actions, totals } = impact;
      const cell = (separator) => (facts, column) => {
        const spans = facts.flatMap(([text, tone]) => [separator, html("span", { class: tone }, text)]);
        return html("td", { "data-heading": headings[column] }, ...spans.slice(1));
      };
      const row = ({ at, name, isWorst, cells }) => {
        const time = html("time", {}, `${(at / 1e6).toFixed(1)} s`);
        const heading = html("th", { scope: "row" }, time, ` ${name}${isWorst ? " *" : ""}`);
        return html("tr", { "data-at": at }, heading, ...cells.map(cell("; ")));
      };
      const title = `Impact of each action${actions.some((action) => action.isWorst) ? " (* = highest)" : ""}`;
      const head = html("tr", {}, ...[title, ...headings].map((text) => html("th", { scope: "col" }, text)));
      const foot = html("tr", {}, html("th", { scope: "row" }, "In the whole run"), ...totals.map(cell(", ")));
      const parts = [html("thead", {}, head), html("tbody", {}, ...actions.map(row)), html("tfoot", {}, foot)];
      this.part("impact").replaceChildren(html("table", {}, ...parts));
    }

    drawVerdict() {
      const { checks = [], open = "", omitted } = this.branch;
      const signed = (verdict, words) => html("span", { class: verdict }, `${SIGNS[verdict]} ${words} `);
      const result = ([name, verdict, detail]) =>
        html("div", {}, signed(verdict, name), html(detail.includes("\n") ? "pre" : "span", { class: "dim" }, detail));
      const failingFirst = [...checks].sort((a, b) => (a[1] === "pass") - (b[1] === "pass"));
      this.part("verdict").replaceChildren(checks.length ? signed(...verdictOf(checks)) : "");
      this.part("results").replaceChildren(...failingFirst.map(result));
      Object.assign(this.part("checks"), { hidden: !checks.length, open: checks.some((each) => each[1] !== "pass") });
      this.part("again").hidden = !open;
      this.part("line").textContent = open;
      const gone = Object.entries(omitted).filter(([, count]) => count).map(([what, count]) => `${count} ${what}`);
      this.part("omitted").textContent = gone.length ? `${gone.join(" and ")} of quiet times are left out.` : "";
    }
  }

  function mount() {
    for (const root of document.querySelectorAll(".player[data-film]")) {
      unpack(root.dataset.film).then((film) => new Player(root, film));
    }
  }
  if (document.readyState === "loading") document.addEventListener("DOMContentLoaded", mount);
  else mount();
})();
