import js from "@eslint/js";
import globals from "globals";

export default [
    js.configs.recommended,
    { files: ["agent/frontends/http/page/**"], languageOptions: { globals: globals.browser } },
    { ignores: ["agent/frontends/http/page/**"], languageOptions: { globals: globals.node } },
];
