/* theme.js - follows Cockpit's design and its light or dark theme. It is not a module, because it must run before the
   first paint. */
(() => {
    const FIRST_WITH_PATTERNFLY_6 = 337;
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
    cockpit.transport.wait(() => document.documentElement.classList.toggle("patternfly6",
        parseInt(cockpit.info.version || "") >= FIRST_WITH_PATTERNFLY_6));
})();
