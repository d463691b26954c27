/* forecasts.js - the card with the forecasts of `clusterctl quorum`. */
import {call} from "./clusterctl.js";
import {capitalized} from "./commands.js";
import {element} from "./dom.js";
import {hint} from "./hints.js";
import {listing} from "./listing.js";
import {remark} from "./parts.js";

const POLL_MS = 30000; /* a forecast also depends on the wiring and on the storage, which are not in the journal */

/**
 * Words a tag's worst crash like the other forecasts.
 * @param {TagForecast} f
 */
const ofTag = (f) => ({
    title: `${f.node} crashes`, tag: f.tag, condition: null, text: `tag ${f.tag}: ${f.text}`, hint: null,
});

/** @typedef {Forecast|ZoneForecast|ReturnType<typeof ofTag>} Row */

/** @param {Row} f */
const scope = (f) => ["all_nodes" in f && !f.all_nodes && f.nodes.join(", "), f.condition && `if ${f.condition}`,
    "tag" in f && `the worst crash for tag ${f.tag}`].filter(Boolean).join(", ");

export const forecasts = () => listing(/** @type {Listing<Row>} */ ({
    title: "What would happen if", pollMs: POLL_MS, empty: "There is no forecast now.",
    async load() {
        const {zone_forecasts: zones, forecasts: others, tag_forecasts: tags} = await call("quorum");

        return [...zones, ...others, ...tags.map(ofTag)];
    },
    key: (f) => `${f.title} ${scope(f)}`,
    columns: {
        Failure: (f) => ["tag" in f ? f.title : capitalized(f.title), remark(scope(f))],
        Outcome: (f) => [element("p", {}, capitalized(f.text)), hint(f.hint)],
    },
}));
