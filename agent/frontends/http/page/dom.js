// Elements, and nothing but elements: whatever comes from the cluster becomes text. No text of
// anybody's is ever parsed as markup here; the page's policy would not run it either.

// el("td", {class: "name"}, "text", element): strings become text nodes; null is left out.
export function el(tag, attributes = {}, ...children) {
    return fill(document.createElement(tag), attributes, children);
}

// The same for what is drawn.
export function svg(tag, attributes = {}, ...children) {
    return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

function fill(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
        if (value === true)
            element.setAttribute(name, "");
        else if (value !== null && value !== undefined && value !== false)
            element.setAttribute(name, String(value));
    }
    element.append(...children.flat().filter((child) => child !== null && child !== undefined));
    return element;
}

export const by_id = (id) => document.getElementById(id);

// Text that changes often is touched only when it is another one, so that what a person has
// selected, and what a screen reader reads, stays.
export function set_text(element, text) {
    if (element.textContent !== text)
        element.textContent = text;
}

// Puts `wanted` into `parent`, in this order, moving as few as possible; what has the focus keeps
// it.
export function arrange(parent, wanted) {
    const focused = document.activeElement;
    const keep = new Set(wanted);
    for (const child of [...parent.children]) {
        if (!keep.has(child))
            child.remove();
    }
    wanted.forEach((child, i) => {
        if (parent.children[i] !== child)
            parent.insertBefore(child, parent.children[i] ?? null);
    });
    if (focused !== document.activeElement && parent.contains(focused))
        focused.focus({preventScroll: true});
}

// What a screen reader is told, politely: all that comes within a moment in one sentence.
let told = [];
let timer = 0;
const most = 3;
export function announce(text) {
    told.push(text);
    if (timer)
        return;
    timer = setTimeout(() => {
        const all = told;
        told = [];
        timer = 0;
        const words = all.length > most ? `${all.length} changes, most recently: ${all.slice(-most).join("; ")}`
                                        : all.join("; ");
        by_id("announcer").textContent = words + ".";
    }, 1000);
}

// One call in each frame, however often it is asked for.
export function coalesced(call) {
    let asked = false;
    return () => {
        if (asked)
            return;
        asked = true;
        requestAnimationFrame(() => {
            asked = false;
            call();
        });
    };
}
