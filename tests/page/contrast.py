"""Text that is hard to read: contrast as WCAG 2 has it, of each text against what is behind it."""

LEAST = 4.5

SCRIPT = """
const least = arguments[0];
const canvas = document.createElement('canvas').getContext('2d', {willReadFrequently: true});
const rgba = (color) => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = color;
    canvas.fillRect(0, 0, 1, 1);
    const [r, g, b, a] = canvas.getImageData(0, 0, 1, 1).data;
    return [r, g, b, a / 255];
};
const over = (top, bottom) => [0, 1, 2].map((i) => top[i] * top[3] + bottom[i] * (1 - top[3])).concat(1);
const luminance = (color) => {
    const [r, g, b] = color.slice(0, 3).map((v) => v / 255).map((v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4));
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
};
const contrast = (a, b) => {
    const [light, dark] = [luminance(a), luminance(b)].sort((x, y) => y - x);
    return (light + 0.05) / (dark + 0.05);
};
const behind = (element) => {
    const grounds = [];
    for (let e = element; e; e = e.parentElement)
        grounds.push(rgba(getComputedStyle(e).backgroundColor));
    return grounds.reverse().reduce((below, ground) => over(ground, below), [255, 255, 255, 1]);
};
let texts = 0;
const found = [];
const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const element = node.parentElement;
    if (!node.data.trim() || !element.getClientRects().length || element.closest('noscript, .unseen, option, [aria-disabled=true], title'))
        continue;
    const style = getComputedStyle(element);
    const ground = behind(element);
    const color = over(rgba(element.closest('svg') ? style.fill : style.color), ground);
    ++texts;
    const ratio = contrast(color, ground);
    if (ratio < least)
        found.push(`${node.data.trim().slice(0, 40)} (${element.localName}.${element.className.baseVal ?? element.className}): ${ratio.toFixed(2)}`);
}
return [texts, found];
"""


def faint(browser):
    """How many texts are shown, and which of them have less than LEAST. Colours that still change are waited for."""
    browser.js("document.getAnimations().forEach(a => a.finish())")
    return browser.js(SCRIPT, LEAST)
