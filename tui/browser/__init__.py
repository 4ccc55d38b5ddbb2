"""The screen inside a web page that needs no server.

Start with `site`, which writes the folder. `page` has its HTML and JavaScript, and `inside` is the Python that runs
there, in Pyodide. The application is the terminal's own, and no other folder of the screen imports this one.
"""
