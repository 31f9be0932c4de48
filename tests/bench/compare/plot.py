"""The ratios of a run as an SVG picture: a bar for each, on a logarithmic scale, with its bound as a mark."""
import html
import math

WIDTH, LEFT, ROW, TOP = 1000, 520, 22, 40
LEAST, MOST = 0.01, 100


def across(ratio) -> float:
    share = (math.log10(min(MOST, max(LEAST, ratio))) - math.log10(LEAST)) / (math.log10(MOST) - math.log10(LEAST))
    return LEFT + share * (WIDTH - LEFT - 70)


def plot(lines, machine, verdict) -> str:
    """`verdict(line)`: what is wrong with it, if anything, as the table says."""
    lines = [line for line in lines if line["ratio"]]
    height = TOP + ROW * len(lines) + 10
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12">',
             f'<rect width="{WIDTH}" height="{height}" fill="white"/>',
             f'<text x="8" y="14" fill="#555">{html.escape(machine)}</text>',
             f'<text x="{LEFT}" y="14">musterd / serf (or etcd), in one run; a tick is the bound</text>']
    for mark in (0.01, 0.1, 1, 10, 100):
        x = across(mark)
        parts.append(f'<line x1="{x:.1f}" x2="{x:.1f}" y1="{TOP - 6}" y2="{height - 8}" stroke="{"#555" if mark == 1 else "#ddd"}"/>'
                     f'<text x="{x:.1f}" y="{TOP - 10}" text-anchor="middle" fill="#555">{mark:g}</text>')
    for number, line in enumerate(lines):
        y, x, one = TOP + ROW * number, across(line["ratio"]), across(1)
        bound = line.get("at_most", line.get("at_least"))
        parts.append(f'<text x="{LEFT - 8}" y="{y + 15}" text-anchor="end">{html.escape(line["title"])}</text>'
                     f'<rect x="{min(x, one):.1f}" y="{y + 4}" width="{abs(x - one):.1f}" height="{ROW - 8}" '
                     f'fill="{"#b3402a" if verdict(line) else "#2a7f62"}"/>'
                     f'<text x="{max(x, one) + 5:.1f}" y="{y + 15}">{line["ratio"]:.2g}</text>')
        if bound is not None:
            parts.append(f'<line x1="{across(bound):.1f}" x2="{across(bound):.1f}" y1="{y + 1}" y2="{y + ROW - 1}" stroke="black" stroke-width="2"/>')
    return "\n".join([*parts, "</svg>\n"])
