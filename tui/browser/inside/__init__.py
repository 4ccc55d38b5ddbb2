"""What runs in Pyodide, in a web worker. The module named page comes from `page/worker.js`.

Start with `main`, which the worker calls. A page has no terminal, no threads and no sockets, so `driver`, `slices`,
`loop` and `trio_io` stand in for what needs them. Nothing here may block, because the worker has only one thread.

`packed` and `lazy_imports` are installed before any package is imported.
"""
