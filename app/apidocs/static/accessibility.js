// Corrects ARIA attributes in Scalar's markup, mostly in its request editor. An entry can go once the browser test passes without it.
const repairs = {
  '[role=combobox]:not([aria-expanded])': (element) => element.setAttribute('aria-expanded', 'false'),
  '.cm-content:not([aria-label])': (element) => element.setAttribute('aria-label', element.ariaReadOnly === 'true' ? 'Response body' : 'Body'),
  'button[role=none]': (element) => element.removeAttribute('role'),
  '.cm-scroller[tabindex="-1"]': (element) => element.setAttribute('tabindex', '0'),
  '[aria-label="Copy code"][aria-controls]': (element) => element.removeAttribute('aria-controls'),
};

export function repairAccessibility() {
  new MutationObserver(() => {
    for (const [selector, repair] of Object.entries(repairs)) document.querySelectorAll(selector).forEach(repair);
  }).observe(document.body, { childList: true, subtree: true });
}
