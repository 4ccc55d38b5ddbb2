// The page around the screen: xterm.js, the buttons, and what only a page can do for the worker.
// Text from the address or from Python goes into `textContent`, and never into HTML.
import { Terminal } from "./xterm/xterm.js";
import { FitAddon } from "./xterm/addon-fit.js";

const SMALLEST = { cols: 40, rows: 20 }; // Below 78 columns, the screen shows one tile at a time.
const CELL = { least: 5, readable: 7, most: 30 }; // The width of a character in CSS pixels.
const EM = { width: 1233 / 2048, height: 2384 / 2048 }; // The bundled font's cell, relative to its size.
const LARGEST_FILE = 100e6;
const $ = (selector) => document.querySelector(selector);
const folder = new URL("./", location).pathname; // Two courses on one host keep their progress apart.
const PROGRESS = `${folder} progress `;

const worker = new Worker("worker.js", { type: "module" });
const send = (kind, values) => worker.postMessage({ kind, ...values });
export const terminal = new Terminal({ fontFamily: "Cells, Symbols, monospace", scrollback: 0, theme: { background: "#0d1017" } });
const fit = new FitAddon();
let interrupt, noticeTimer, cellWidth;
let chosenWidth = Number(stored()[`${folder} cell`]);
let isBusy = false;
let hasUnsavedNotes = false;

function notice(text) {
  $("#notice").textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => ($("#notice").textContent = ""), 8000);
}

// Storage can be full or forbidden.
function stored() {
  try {
    return { ...localStorage };
  } catch {
    return {};
  }
}

function store(key, text) {
  try {
    localStorage.setItem(key, text);
  } catch {
    notice("This browser does not let the page keep your progress.");
  }
}

// Each lesson has an entry of its own, so that two tabs do not overwrite each other's lessons.
function progress() {
  const entries = Object.entries(stored()).filter(([key]) => key.startsWith(PROGRESS));
  const rows = entries.map(([key, text]) => [key.slice(PROGRESS.length), text.split("\n")]);
  return Object.fromEntries(rows.filter(([, row]) => row.length === 2));
}

async function copy(text, done) {
  try {
    await navigator.clipboard.writeText(text);
    notice(done);
  } catch {
    $("dialog textarea").value = text; // A page without HTTPS has no clipboard.
    $("dialog").showModal();
    $("dialog textarea").select();
  }
}

function renewInterrupt() {
  URL.revokeObjectURL(interrupt);
  interrupt = URL.createObjectURL(new Blob());
  send("interrupt", { address: interrupt });
}

const handlers = {
  output: ({ text }) => terminal.write(text),
  // The bar always has a value. One without is animated, and painting that can take more time than Python's start.
  loading: ({ part }) => ($("progress").value = Math.max(part, $("progress").value)),
  state: ({ text }) => ($("#state").textContent = text),
  shown() {
    $("#cover").hidden = true;
    terminal.focus();
  },
  ended({ text }) {
    hasUnsavedNotes = false; // The exit has downloaded them.
    $("#state").textContent = text;
    $("progress").hidden = true;
    $("#cover").hidden = $("#ways").hidden = false;
  },
  address({ fragment }) {
    history.replaceState(null, "", location.pathname + (fragment && `#${fragment}`));
    $("#record").hidden = !fragment.startsWith("lesson=");
  },
  busy({ busy }) {
    if (busy || isBusy) notice(busy ? "Working. Esc cancels." : "");
    isBusy = busy;
  },
  download({ name, text }) {
    const href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  },
  progress: ({ key, row }) => store(PROGRESS + key, row.join("\n")),
  notes: ({ unsaved }) => (hasUnsavedNotes = unsaved),
  notice: ({ text }) => notice(text),
  copy: ({ text }) => copy(text, "Copied."),
  share: ({ fragment }) => copy(fragment ? new URL(`#${fragment}`, location).href : location.href, "The link is copied."),
};
worker.onmessage = ({ data }) => handlers[data.kind](data);
worker.onerror = () => handlers.ended({ text: "The playground cannot start. Reload the page, or try a newer browser." });

// Blocks and borders join only if a cell is a whole number of the display's pixels wide.
function setCell(width) {
  cellWidth = Math.floor(width * devicePixelRatio + 1e-6) / devicePixelRatio;
  terminal.options.fontSize = cellWidth / EM.width + 0.002;
  fit.fit();
}

// Unless the user has chosen a size, the text is as large as it can be with the 120 by 36 cells of the full dashboard.
function layOut() {
  const { clientWidth, clientHeight } = $("#screen");
  if (chosenWidth) {
    setCell(chosenWidth);
  } else {
    const fitting = Math.min(clientWidth / 120, (clientHeight / 36 / EM.height) * EM.width);
    setCell(Math.max(fitting, CELL.readable));
    if (terminal.rows < 36 && cellWidth > CELL.readable) setCell(cellWidth - 1 / devicePixelRatio); // Rows are rounded up.
  }
  const { cols, rows } = terminal;
  $("#small").hidden = cols >= SMALLEST.cols && rows >= SMALLEST.rows;
  $("#small").textContent = `This window is too small: it has ${cols} columns and ${rows} rows, and the playground ` +
    `needs ${SMALLEST.cols} and ${SMALLEST.rows}. Enlarge it, or press A− for smaller text.`;
  send("size", { columns: Math.max(cols, SMALLEST.cols), rows: Math.max(rows, SMALLEST.rows) });
}

function zoom(step) {
  chosenWidth = Math.min(Math.max(cellWidth + step, CELL.least), CELL.most);
  store(`${folder} cell`, chosenWidth);
  layOut();
}

async function open(file) {
  if (!file) return;
  if (!$("#cover").hidden) return notice("A file can be opened only while the dashboard is shown.");
  if (file.size > LARGEST_FILE) return notice(`${file.name} is larger than the ${LARGEST_FILE / 1e6} MB that a page can open.`);
  try {
    send("file", { name: file.name, content: new Uint8Array(await file.arrayBuffer()) });
  } catch {
    notice(`${file.name} cannot be read. Choose one file, not a folder.`);
  }
}

// WebGL draws borders and blocks itself, so they join at every size. Without a graphics card it is far too slow.
async function useGraphicsCard() {
  const context = document.createElement("canvas").getContext("webgl2", { failIfMajorPerformanceCaveat: true });
  const renderer = context?.getParameter(context.getExtension("WEBGL_debug_renderer_info")?.UNMASKED_RENDERER_WEBGL);
  if (!context || /swiftshader|llvmpipe/i.test(renderer)) return;
  const { WebglAddon } = await import("./xterm/addon-webgl.js");
  const addon = new WebglAddon();
  addon.onContextLoss(() => addon.dispose());
  terminal.loadAddon(addon);
}

$("#state").textContent = "Loading Python. Everything runs in your browser.";
await Promise.allSettled(["1em Cells", "bold 1em Cells", "1em Symbols"].map((font) => document.fonts.load(font)));
terminal.loadAddon(fit);
terminal.open($("#screen"));
await useGraphicsCard().catch(console.warn);
terminal.onData((text) => (isBusy && text === "\x1b" ? renewInterrupt() : send("typed", { text })));
// A right click opens a node's menu. With Shift, which also selects text, it opens the browser's.
$("#screen").addEventListener("contextmenu", (event) => event.shiftKey || event.preventDefault());

// A finger needs no keyboard except in the console, and a phone's would cover half of the screen at every tap.
function hideKeyboard() {
  terminal.textarea.inputMode = "none";
  $("#keyboard").hidden = false;
}
addEventListener("touchstart", hideKeyboard, { once: true, capture: true });
// The terminal reports a tap as a click. A finger has no right button, so its tap opens a node's menu.
addEventListener("pointerdown", ({ pointerType }) => send("pointer", { isFinger: pointerType === "touch" }), { capture: true });

const buttons = {
  keyboard() {
    terminal.textarea.inputMode = terminal.textarea.inputMode === "none" ? "text" : "none";
    terminal.blur();
  },
  record: () => send("record"),
  share: () => send("share"),
  save: () => send("save"),
  open: () => $("#file").click(),
  smaller: () => zoom(-1),
  larger: () => zoom(1),
};
for (const [id, action] of Object.entries(buttons)) {
  $(`#${id}`).onclick = () => {
    action();
    terminal.focus();
  };
}
$("#file").onchange = ({ target }) => open(target.files[0]).then(() => (target.value = ""));
addEventListener("dragover", (event) => event.preventDefault());
addEventListener("drop", (event) => {
  event.preventDefault();
  open(event.dataTransfer.files[0]);
});
addEventListener("hashchange", () => location.reload());
// A page that is closing cannot save anything, so the browser asks for confirmation instead.
addEventListener("beforeunload", (event) => hasUnsavedNotes && event.preventDefault());
addEventListener("resize", layOut);

layOut();
renewInterrupt();
send("start", { fragment: location.hash.slice(1), progress: progress() });
