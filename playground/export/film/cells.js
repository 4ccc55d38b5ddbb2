// Draws the rows of terminal cells that tui/filming/cells.py has stored. The player and the lessons' pages use it.
globalThis.playgroundCells = (() => {
  "use strict";

  const CELL = { width: 10, height: 20 }; // In the units of an outline.
  const FONT = 'ui-monospace, Menlo, "DejaVu Sans Mono", Consolas, monospace';
  const DARK = matchMedia("(prefers-color-scheme: dark)");

  /** Decodes the JSON that packing.py has compressed. */
  async function unpack(text) {
    const bytes = Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
    return new Response(new Response(bytes).body.pipeThrough(new DecompressionStream("deflate"))).json();
  }

  function readCells({ rows, inks, outlines }) {
    const paths = Object.entries(outlines).map(([char, path]) => [char, new Path2D(`M0 0${path}`)]);
    return { rows, inks, outlines: new Map(paths) };
  }

  /** A canvas that shows one picture at a time. */
  class Screen {
    constructor(cells, canvas = document.createElement("canvas")) {
      Object.assign(this, { cells, canvas });
      canvas.setAttribute("role", "img");
    }

    /**
     * Shows the rows with these numbers in at most `width` CSS pixels, and returns whether anything has changed.
     * A cell is a whole number of the device's pixels, so that neighbours meet without a seam.
     */
    show(numbers, columns, width) {
      const { canvas } = this;
      const cell = Math.floor((width / columns) * devicePixelRatio);
      if (!cell || (numbers === this.numbers && cell === this.cell && DARK.matches === this.isDark)) return false;
      Object.assign(this, { numbers, cell, isDark: DARK.matches });
      Object.assign(canvas, { width: columns * cell, height: 2 * numbers.length * cell });
      canvas.style.width = `${canvas.width / devicePixelRatio}px`;
      const pen = Object.assign(canvas.getContext("2d", { alpha: false }), { textAlign: "center" });
      numbers.forEach((number, y) => this.drawRow(pen, this.cells.rows[number], y));
      return true;
    }

    /** A row is its text, then pairs of an ink and a count of cells. A NUL is the right half of a wide character. */
    drawRow(pen, [text, ...runs], y) {
      const [chars, scale] = [[...text], this.cell / CELL.width];
      const moveTo = (x) => pen.setTransform(scale, 0, 0, scale, x * this.cell, 2 * y * this.cell);
      for (let place = 0, x = 0; place < runs.length; place += 2) {
        const [ink, count] = [this.cells.inks[runs[place]], runs[place + 1]];
        const [[color, ground], [isBold, isStruck]] = [ink.slice(this.isDark ? 2 : 0), ink.slice(4)];
        moveTo(x);
        pen.fillStyle = ground;
        pen.fillRect(0, 0, count * CELL.width, CELL.height);
        Object.assign(pen, { fillStyle: color, font: `${isBold ? "bold " : ""}16px ${FONT}` });
        if (isStruck) pen.fillRect(0, 10, count * CELL.width, 1);
        for (const end = x + count; x < end; x++) {
          const [char = " ", width] = [chars[x], CELL.width * (chars[x + 1] === "\0" ? 2 : 1)];
          if (char === " " || char === "\0") continue;
          moveTo(x);
          const outline = this.cells.outlines.get(char);
          if (outline) pen.fill(outline);
          else pen.fillText(char, width / 2, 15, width + 2);
        }
      }
    }
  }

  return { DARK, Screen, readCells, unpack };
})();
