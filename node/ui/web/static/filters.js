// Applies a filter when it changes, and makes links and buttons act on the filter that the user sees, even if it has
// not been applied yet. A filter is a form with the attribute data-filter. A control that depends on it has data-filtered,
// or lies in an element that has. Without scripts, style.css hides such controls until the filter has been applied.
"use strict";

(() => {
  document.documentElement.dataset.scripts = "";

  /** @param {HTMLFormElement} form */
  const queryOf = (form) => new URLSearchParams(/** @type {any} */ (new FormData(form)));

  /**
   * pendingFilter returns the address of the page for the filter as it is visible, or null if the page has that filter.
   * It also reports whether the user has only filled in empty fields, which narrows the list.
   */
  function pendingFilter() {
    let address = null;
    let isNarrower = true;
    for (const form of /** @type {NodeListOf<HTMLFormElement>} */ (document.querySelectorAll("form[data-filter]"))) {
      const untouched = /** @type {HTMLFormElement} */ (form.cloneNode(true));
      untouched.reset();
      const applied = queryOf(untouched), visible = queryOf(form);
      for (const name of new Set([...applied.keys(), ...visible.keys()])) {
        if (applied.get(name) === visible.get(name)) continue;
        address ??= new URL("?" + visible, form.action);
        address.searchParams.set(name, visible.get(name) ?? "");
        isNarrower &&= !applied.get(name);
      }
    }
    return address && { address, isNarrower };
  }

  /** @param {Element} holder an element with the attribute data-filtered */
  const controlsOf = (holder) => holder.matches("a, button") ? [holder] : [...holder.querySelectorAll("a, button")];

  /**
   * findTwin returns the control that takes the place of the given one on the page at an address, if there is one.
   * @param {Element} control
   * @param {HTMLElement} holder
   * @param {URL} address
   */
  async function findTwin(control, holder, address) {
    const html = await fetch(address).then((answer) => answer.text(), () => "");
    const other = new DOMParser().parseFromString(html, "text/html").querySelector(`[data-filtered="${holder.dataset.filtered}"]`);
    if (!other) return undefined;
    const isTwin = (/** @type {Element} */ c) => other === c || (control.id ? c.id === control.id : nameOf(c) === nameOf(control));
    return controlsOf(other).find(isTwin);
  }

  /** @param {Element} control returns its label without the count */
  const nameOf = (control) => control.textContent?.replace(/[\d\s]+$/, "");

  /** @param {MouseEvent} e */
  async function useVisibleFilter(e) {
    const control = e.target instanceof Element ? e.target.closest("a, button:not([type=reset])") : null;
    const holder = control?.closest("[data-filtered]");
    const pending = holder && pendingFilter();
    if (!pending || !control || !(holder instanceof HTMLElement)) return;
    e.preventDefault();
    e.stopPropagation();
    const form = control instanceof HTMLButtonElement ? control.form : null;
    const changesData = form?.method === "post";
    // A button that changes data must not reach beyond the list that the user has seen.
    const twin = changesData && !pending.isNarrower ? undefined : await findTwin(control, holder, pending.address);
    if (!twin) {
      const message = "Your filter has been applied, and nothing else has been done. Check the list first.";
      document.cookie = "dormouse-outcome=" + new URLSearchParams({ message }) + "; path=/ui/; max-age=60; samesite=lax";
      location.assign(pending.address);
    } else if (!form) {
      const link = document.createElement("a");
      link.href = new URL(twin.getAttribute("href") ?? "", pending.address).href;
      if (twin.hasAttribute("download")) link.download = twin.getAttribute("download") ?? "";
      link.click();
    } else {
      // A form that posts has its filter in its address, and any other form has it in hidden fields.
      const filtered = /** @type {HTMLFormElement} */ (form.cloneNode(false));
      const source = changesData ? form : twin.closest("form");
      const fields = [...source?.querySelectorAll("[type=hidden]") ?? []];
      const ticked = form.id ? document.querySelectorAll(`[form="${form.id}"]:checked`) : [];
      const button = /** @type {HTMLElement} */ (control.cloneNode(true));
      filtered.append(...[...fields, ...ticked].map((field) => field.cloneNode()), button);
      for (const element of [filtered, ...filtered.children]) ["id", "form", "data-filtered"].forEach((name) => element.removeAttribute(name));
      if (changesData) filtered.action = pending.address.href;
      filtered.style.display = "none";
      document.body.appendChild(filtered).requestSubmit(button);
    }
  }

  /**
   * saveVisibleFilter gives a view that is being saved the visible filter.
   * @param {SubmitEvent} e
   */
  function saveVisibleFilter(e) {
    const field = e.target instanceof Element && e.target.querySelector(".views .view-form [name=query]");
    const pending = field && pendingFilter();
    if (pending && field instanceof HTMLInputElement) field.value = pending.address.search.slice(1);
  }

  // ---- applying a filter when it changes ----
  // A choice applies at once. Typing, and stepping through a list with the arrow keys, apply with Enter or when the user
  // leaves the form, because a new page would interrupt them. Fields in a details element wait for their own button.

  const focusKey = "dormouse-filter-focus";
  const focusable = "a, button, input, select, textarea, summary";
  /** @type {HTMLFormElement | null} */
  let waiting = null; // the filter whose change has not been applied
  let isKeyDown = false; // the browser is handling a key
  let usesKeyboard = false;
  let isApplying = false;

  /** @param {EventTarget | null} field */
  const filterOf = (field) => field instanceof Element && !field.closest("details") ? /** @type {HTMLFormElement | null} */ (field.closest("form[data-filter]")) : null;

  /** @param {Event} e */
  function noteChange({ target, type }) {
    const form = filterOf(target);
    if (!form || !(target instanceof Element)) return;
    waiting = form;
    const isChoice = target.matches("[data-selection], [type=checkbox]") || target.matches("select") && !isKeyDown;
    if (type === "change" && isChoice) form.requestSubmit();
  }

  /** @param {KeyboardEvent} e */
  function noteKey(e) {
    usesKeyboard = isKeyDown = true;
    setTimeout(() => isKeyDown = false);
    if (e.key !== "Enter" || !(e.target instanceof HTMLSelectElement) || !waiting?.contains(e.target)) return;
    e.preventDefault();
    waiting.requestSubmit();
  }

  /** @param {EventTarget | null} place where the user has gone */
  function applyIfLeft(place) {
    if (waiting?.isConnected && !(place instanceof Node && waiting.contains(place)) && pendingFilter()) waiting.requestSubmit();
  }

  /** @param {Element} control */
  const focusName = (control) => control.id || control.getAttribute("name") || control.tagName + nameOf(control);

  /** restoreFocus returns to the control at which the user was, or to the filter if the new page lacks that control. */
  function restoreFocus() {
    const { page, name } = JSON.parse(sessionStorage.getItem(focusKey) ?? "{}");
    sessionStorage.removeItem(focusKey);
    if (page !== location.pathname) return;
    const control = [...document.querySelectorAll(`main :is(${focusable})`)].find((c) => focusName(c) === name) ?? document.getElementById("filter");
    if (control instanceof HTMLElement) control.focus();
  }

  document.addEventListener("input", noteChange);
  document.addEventListener("change", noteChange);
  document.addEventListener("keydown", noteKey, true);
  document.addEventListener("pointerdown", () => usesKeyboard = false);
  document.addEventListener("focusout", (e) => usesKeyboard && document.hasFocus() && waiting?.contains(/** @type {Node} */ (e.target)) && applyIfLeft(e.relatedTarget));
  // A click on a control has its own purpose, which a new page must not cancel.
  document.addEventListener("click", ({ target }) => target instanceof Element && target.isConnected && !target.closest(focusable + ", label") && applyIfLeft(target));
  document.addEventListener("submit", ({ target }) => { isApplying = filterOf(target) !== null; waiting = null; }, true);
  window.addEventListener("pagehide", () => {
    const control = isApplying && document.activeElement?.closest(focusable);
    if (control) sessionStorage.setItem(focusKey, JSON.stringify({ page: location.pathname, name: focusName(control) }));
    isApplying = false;
  });
  // Back can restore a page whose fields show the next page's filter. If it loads the page, autocomplete="off" prevents that.
  window.addEventListener("pageshow", (e) => e.persisted && pendingFilter() && location.reload());
  restoreFocus();

  document.addEventListener("click", useVisibleFilter, true);
  document.addEventListener("submit", saveVisibleFilter);
})();
