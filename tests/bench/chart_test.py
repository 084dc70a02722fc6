# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests tools/bench-chart. Prints PASS or FAIL for each case."""

import json
import pathlib
import subprocess
import tempfile
from xml.etree import ElementTree

CHART = pathlib.Path(__file__).resolve().parents[2] / 'tools/bench-chart'


def row(debian, ours, unit='ms', name='off'):
    return json.dumps({'row': name, 'unit': unit, 'debian': debian, 'ours': ours}) + '\n'


# case -> the files, and the name and value of each bar, or a part of the error
CASES = {
    'a shorter time': ([row(10000, 500)], ['off', '20× faster']),
    'a longer time': ([row(1, 1.5)], ['off', '1.5× slower']),
    'a higher rate': ([row(100, 200, '/s')], ['off', '2.0× faster']),
    'three runs': ([row(9, 1), row(2, 1), row(3, 1)], ['off', '3.0× faster']),
    'markup in a name': ([row(1, 1, name='<a> & b')], ['<a> & b', 'same']),
    'a BOM, CRLF and a blank line': (['\ufeff' + row(2, 1).replace('\n', '\r\n\r\n')], ['off', '2.0× faster']),
    'rows without a speed': ([row(2, 1) + row(2, 1, 'KiB', 'a') + row(None, 1, name='b') + row(2, '3 failed', name='c')], ['off', '2.0× faster']),
    'a row that failed in one run': ([row(2, 1), row(2, '1 failed')], "leaving out 'off'"),
    'an empty file': ([''], 'no row compares'),
    'a line that is not JSON': ([row(2, 1) + 'bench: done\n'], '0:2: not a row'),
    'a run with --against': (['{"row": "off", "unit": "ms", "theirs": 2, "ours": 1}'], '--against'),
}


def chart(files):
    with tempfile.TemporaryDirectory() as directory:
        for number, content in enumerate(files):
            pathlib.Path(directory, str(number)).write_bytes(content.encode())
        done = subprocess.run([CHART, *map(str, range(len(files)))], cwd=directory, capture_output=True, check=False)
    if done.returncode != 0:
        return done.stderr.decode()
    return [text.text for text in ElementTree.fromstring(done.stdout).findall('{*}text[@text-anchor="end"]')]


def main():
    for name, (files, wanted) in CASES.items():
        got = chart(files)
        good = isinstance(got, str) and wanted in got if isinstance(wanted, str) else got == wanted
        print(f'PASS the chart of {name}' if good else f'FAIL the chart of {name}: wanted {wanted!r}, got {got!r}')


if __name__ == '__main__':
    main()
