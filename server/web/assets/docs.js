// Puts the address under which the reader opened /docs into the page's commands. Only the browser knows that address: a proxy may
// have changed the scheme, the host and the path before the request reached the node.

const example = document.body.dataset.exampleAddress ?? "";
const root = location.origin + new URL(".", location.href).pathname.slice(0, -1);
const own = root.replaceAll("'", "%27"); // the commands have it in single quotes

for (const code of document.querySelectorAll("pre code")) {
    const text = code.textContent ?? "";
    if (text.startsWith("curl ")) {
        code.textContent = text.replaceAll(example, () => own);
    }
}
