// SPDX-License-Identifier: LGPL-2.1-or-later
import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import globals from "globals";

export default defineConfig([
    js.configs.recommended,
    {
        files: ["cockpit/*.js"],
        languageOptions: { ecmaVersion: 2019, globals: { ...globals.browser, cockpit: "readonly" } },
        rules: {
            "eqeqeq": "error",
            "no-eval": "error",
            "no-restricted-syntax": ["error", {
                selector: "MemberExpression[property.name=/^(innerHTML|outerHTML|insertAdjacentHTML)$/]",
                message: "Names must stay text. Use element() of dom.js.",
            }],
            "prefer-const": "error",
            "semi": "error",
        },
    },
]);
