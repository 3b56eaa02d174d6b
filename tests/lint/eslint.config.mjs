import { createRequire } from "node:module";

// run.sh installs the packages below build/lint.
const require = createRequire(new URL("../../build/lint/", import.meta.url));
const js = require("@eslint/js");
const globals = require("globals");

export default [
    js.configs.recommended,
    { rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" } },
    // Browser tests pass functions to the page, so they use both sets of globals.
    { files: ["server/web/**", "tests/web/**"], languageOptions: { globals: globals.browser } },
    { ignores: ["server/web/**"], languageOptions: { globals: globals.node } },
];
