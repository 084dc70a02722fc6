# SPDX-License-Identifier: LGPL-2.1-or-later
"""Validates output of fence-virtctl --json against data/schema, and prints PASS or FAIL for each kind of document.

    schema.py DIRECTORY     each file there is named after its schema, and has one document a line

Unlike the schemas, which allow future fields, this rejects a field that they do not describe. Every field and every problem ID must also
be in fence-virtctl-json(5)."""

import json
import pathlib
import re
import sys

import jsonschema

TOP = pathlib.Path(__file__).resolve().parents[2]
PAGE = (TOP / 'man/fence-virtctl-json.5.scd').read_text(encoding='utf-8').replace('\\_', '_')
DOCUMENTED = set(re.findall(r'\*([a-z_-]+)\*', PAGE))
MAPS = ('labels', 'parameters', 'meta')     # their keys are data


def load(name):
    return json.loads((TOP / 'data/schema' / name).read_text(encoding='utf-8'))


def strict(node):
    """A copy without references, in which no object has further fields."""
    if not isinstance(node, dict):
        return node
    if '$ref' in node:
        name, pointer = node['$ref'].split('#/$defs/')
        return strict(load(name)['$defs'][pointer])
    copy = {key: strict(value) for key, value in node.items()}
    return {**copy, 'additionalProperties': False} if 'required' in node else copy


def names(value):
    if isinstance(value, list):
        return set().union(*map(names, value))
    if isinstance(value, dict):
        ids = [value['id']] if 'id' in value and not {'time', 'parameters'} & set(value) else []
        return set(value).union(ids, *(names(child) for key, child in value.items() if key not in MAPS))
    return set()


def errors(path):
    schema = strict(load(path.name + '.json'))
    jsonschema.Draft202012Validator.check_schema(schema)
    validator = jsonschema.Draft202012Validator(schema)
    lines = path.read_bytes().decode('utf-8').rstrip('\n').split('\n')
    for line in lines:
        if re.search('[\x00-\x1f\x7f-\x9f]', line):
            yield f'a raw control character in {line!a}'
        document = json.loads(line)
        yield from (f'{list(error.path)}: {error.message!a}' for error in validator.iter_errors(document))
        yield from (f'{name} is not in the manual' for name in names(document) - DOCUMENTED)


for file in sorted(pathlib.Path(sys.argv[1]).iterdir()):
    found = sorted(set(errors(file)))
    print(f'FAIL {file.name}.json describes the output: {"; ".join(found[:8])}' if found else f'PASS {file.name}.json describes the output')
