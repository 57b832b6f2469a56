#!/usr/bin/env python3
"""Draws the share of the campaigns of model.toml that have found their bug, over CPU time.

    plot.py > ../../docs/assets/finds.svg
"""

import csv
import math
from pathlib import Path

ROWS = Path(__file__).resolve().parent / "results/model.csv"
# The label and the line of each arm.
ARMS = {
    "predicates": ("the model checks and guides", 'stroke="#d55e00"'),
    "judge": ("the model checks", 'stroke="#0072b2" stroke-dasharray="7 3"'),
    "no-judge": ("no model", 'stroke="#555" stroke-dasharray="2 3"'),
}
SECONDS = [0.01, 0.1, 1, 5]
LEFT = 56
RIGHT = 620
TOP = 36
BOTTOM = 276


def x_of(seconds: float) -> int:
    along = math.log(max(seconds / SECONDS[0], 1), SECONDS[-1] / SECONDS[0])
    return round(LEFT + min(along, 1) * (RIGHT - LEFT))


def y_of(share: float) -> int:
    return round(BOTTOM - share * (BOTTOM - TOP))


def text(x: int, y: int, anchor: str, words: str) -> None:
    print(f'<text x="{x}" y="{y}" text-anchor="{anchor}">{words}</text>')


def curve(campaigns: list[dict[str, str]]) -> str:
    finds = sorted(float(row["cpu_seconds"]) for row in campaigns if row["end"] == "found")
    stairs = (f"H{x_of(seconds)}V{y_of(count / len(campaigns))}" for count, seconds in enumerate(finds, 1))
    return f"M{LEFT} {BOTTOM}{''.join(stairs)}H{RIGHT}"


def main() -> None:
    rows = list(csv.DictReader(ROWS.read_text().splitlines()))
    print('<svg xmlns="http://www.w3.org/2000/svg" width="640" height="324" font-family="sans-serif" font-size="13">')
    print('<rect width="100%" height="100%" fill="#fff"/>')
    text(LEFT, TOP - 16, "start", "Campaigns that have found their bug")
    text((LEFT + RIGHT) // 2, BOTTOM + 38, "middle", "CPU seconds (logarithmic)")
    for share in (0, 0.25, 0.5, 0.75, 1):
        print(f'<path d="M{LEFT} {y_of(share)}H{RIGHT}" stroke="#ddd"/>')
        text(LEFT - 8, y_of(share) + 4, "end", f"{share:.0%}")
    for seconds in SECONDS:
        text(x_of(seconds), BOTTOM + 18, "middle", f"{seconds:g}")
    for place, (arm, (label, line)) in enumerate(ARMS.items()):
        y = BOTTOM - 48 + 18 * place
        path = curve([row for row in rows if row["arm"] == arm])
        print(f'<path d="{path}M{RIGHT - 240} {y}h30" fill="none" stroke-width="2" {line}/>')
        text(RIGHT - 202, y + 4, "start", label)
    print("</svg>")


if __name__ == "__main__":
    main()
