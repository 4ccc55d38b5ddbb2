// Starts Python with the playground's files. The worker does this, and so does the build, under Node.js.
import createPyodideModule from "./pyodide/pyodide.asm.js";
import { loadPyodide } from "./pyodide/pyodide.js";

const env = { COLORTERM: "truecolor", TERM: "xterm-256color", LANG: "C.UTF-8" };

// `archive` is what `archive` in bundle.py makes, or a promise of it. Python imports `page` under that name.
export async function boot(indexURL, stdLibURL, archive, page) {
  const python = await loadPyodide({ indexURL, packageBaseUrl: indexURL, stdLibURL, env, createPyodideModule });
  const bytes = new Uint8Array(await archive);
  const folders = new Set();
  let at = bytes.indexOf(10) + 1;
  for (const [path, size] of JSON.parse(new TextDecoder().decode(bytes.subarray(0, at)))) {
    const folder = path.slice(0, path.lastIndexOf("/"));
    if (!folders.has(folder)) python.FS.mkdirTree(folder);
    folders.add(folder);
    python.FS.writeFile(path, bytes.subarray(at, at + size), { canOwn: true });
    at += size;
  }
  python.registerJsModule("page", page);
  python.runPython("import gc, sys; gc.disable(); sys.path[0] = '/app'; import packed; packed.install()");
  python.runPython("import lazy_imports; lazy_imports.install()");
  python.pyimport("tui.browser.inside.trio_io").install();
  return python;
}
