"""Prints the rates of the strategies in a file of bugs.py's rows, as `misrule report` computes them.

    rates.py MISRULE ROWS [BASELINE]

The baseline is `rounds` by default. The rows have no counts of steps, so the rates "per step" are per execution.
"""

import argparse
import csv
import subprocess
import sys
import tempfile
from pathlib import Path

COLUMNS = ["bug", "arm", "campaign", "end", "seconds", "cpu_seconds", "executions", "steps"]


def experiment(rows: list[dict[str, str]], baseline: str) -> str:
    """The file of an experiment that has these rows."""
    budgets = {row["bug"]: row["budget"] for row in rows}
    lines = ['question = "Which strategy finds the bugs of servers soonest?"', "seed = 1"]
    lines += [f"campaigns = {max(int(row['seed']) for row in rows)}", f'against = "{baseline}"']
    lines.append(f'cpu-budget = "{max(budgets.values(), key=int)}s"')
    for bug in budgets:
        lines += ["[[bug]]", f'name = "{bug}"', 'target = "server"']
    for strategy in sorted({row["strategy"] for row in rows}):
        lines += ["[[arm]]", f'name = "{strategy}"', f'guidance = "{strategy}"']
    return "\n".join(lines) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    for name in ("misrule", "rows"):
        parser.add_argument(name, type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("baseline", nargs="?", default="rounds")
    options = parser.parse_args()
    rows = list(csv.DictReader(options.rows.read_text().splitlines()))
    with tempfile.TemporaryDirectory() as scratch:
        (Path(scratch) / "rows.toml").write_text(experiment(rows, options.baseline))
        with (Path(scratch) / "rows.csv").open("w", newline="") as file:
            out = csv.writer(file)
            out.writerow(COLUMNS)
            for row in rows:
                end = "found" if row["found"] == "True" else "censored"
                spent = [row["cpu_seconds"]] * 2 + [row["executions"]] * 2
                out.writerow([row["bug"], row["strategy"], row["seed"], end, *spent])
        sys.exit(subprocess.run([options.misrule, "report", "rows.csv"], cwd=scratch, check=False).returncode)


if __name__ == "__main__":
    main()
