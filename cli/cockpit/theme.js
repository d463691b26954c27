/* theme.js - follows Cockpit's light or dark theme. It is not a module, because it must run before the first paint. */
(() => {
    const system = matchMedia("(prefers-color-scheme: dark)");

    /** @param {string} [chosen] */
    function apply(chosen) {
        const style = chosen || localStorage.getItem("shell:style") || "auto";

        document.documentElement.classList.toggle("dark", style === "dark" || (style === "auto" && system.matches));
    }

    system.addEventListener("change", () => apply());
    addEventListener("storage", (event) => event.key === "shell:style" && apply());
    addEventListener("cockpit-style", (event) => apply(/** @type {CustomEvent} */ (event).detail.style));
    apply();
})();
