// The theme that was chosen here before, set before anything is drawn. main.js has the button.
"use strict";
try {
    const chosen = localStorage.getItem("muster-theme");
    if (chosen === "light" || chosen === "dark")
        document.documentElement.dataset.theme = chosen;
} catch {
    // Nothing is kept here: the system's theme holds.
}
