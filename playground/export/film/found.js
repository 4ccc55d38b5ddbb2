// Steps through the film in found.html.
(() => {
  "use strict";

  const places = [...document.querySelectorAll("[data-rows]")];
  const rows = document.querySelectorAll(".picture use");
  const MOVES = {
    " ": 1, ">": 1, ArrowRight: 1, ArrowDown: 1, "<": -1, ArrowLeft: -1, ArrowUp: -1, Home: -Infinity, End: Infinity,
  };
  let current = 0;

  function show(place) {
    places[current].removeAttribute("aria-current");
    current = Math.max(0, Math.min(places.length - 1, place));
    const line = places[current];
    line.setAttribute("aria-current", "step");
    line.dataset.rows.split(" ").forEach((row, y) => rows[y].setAttribute("href", `#r${row}`));
    document.querySelector(".where").textContent = line.dataset.where;
    document.body.classList.toggle("ended", current === places.length - 1);
    line.scrollIntoView({ block: "nearest" });
  }

  addEventListener("keydown", (event) => {
    const pressesButton = event.key === " " && event.target.matches("button:focus-visible");
    if (!(event.key in MOVES) || pressesButton || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    show(current + MOVES[event.key]);
  });
  for (const button of document.querySelectorAll("[data-key]")) {
    button.onclick = (event) => {
      if (event.detail) button.blur(); // After a click with the mouse, Space must mean "next step" again.
      show(current + MOVES[button.dataset.key]);
    };
  }
  places.forEach((line, place) => (line.onclick = () => show(place)));
  show(0);
})();
