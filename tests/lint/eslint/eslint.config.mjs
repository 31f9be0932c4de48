import js from "@eslint/js";
import globals from "globals";

export default [
    js.configs.recommended,
    { files: ["agent/http/page/**"], languageOptions: { globals: globals.browser } },
    { ignores: ["agent/http/page/**"], languageOptions: { globals: globals.node } },
];
