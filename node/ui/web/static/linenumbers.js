// Numbers the lines in the editor of a decoder's script, because the script's errors name a line.
"use strict";

(() => {
  /** @param {HTMLTextAreaElement} editor a text area that does not wrap its lines */
  function addLineNumbers(editor) {
    const gutter = document.createElement("div");
    gutter.className = "line-numbers";
    gutter.ariaHidden = "true";
    editor.after(gutter);
    const follow = () => { gutter.scrollTop = editor.scrollTop; };
    const update = () => {
      gutter.textContent = editor.value.split("\n").map((_, i) => i + 1).join("\n");
      gutter.style.top = editor.offsetTop + editor.clientTop + "px";
      gutter.style.height = editor.clientHeight + "px";
      follow();
    };
    editor.addEventListener("input", update);
    editor.addEventListener("scroll", follow);
    new ResizeObserver(update).observe(editor);
    update();
  }

  const editor = document.querySelector("#f-script:not(:has(+ .line-numbers))");
  if (editor instanceof HTMLTextAreaElement) addLineNumbers(editor);
})();
