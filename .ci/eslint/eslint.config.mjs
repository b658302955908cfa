import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    // The dashboard's scripts.
    { files: ['**/*.js'], languageOptions: { sourceType: 'script', globals: globals.browser } },
    // The tests' clients.
    { files: ['**/*.{cjs,mjs}'], languageOptions: { globals: globals.node } },
];
