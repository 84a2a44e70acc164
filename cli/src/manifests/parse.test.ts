import { expect, test } from 'vitest';
import { parseManifests } from './parse.ts';

const parse = (text: string) => parseManifests({ name: 'file.yaml', text });

test('finds the line of a field in a List, or that of its nearest parent', () => {
  const text =
    '---\n# empty\n---\nkind: List\nitems:\n- a: 1\n- spec:\n    keys:\n    - x\n    - name: y\n      z: 1\n';
  const [first, second, ...rest] = parse(text);
  expect([first!.content, rest]).toEqual([{ a: 1 }, []]);
  const fields = [[], ['spec', 'keys', 1, 'z'], ['spec', 'keys', 7], ['spec', 'absent', 'deeper']];
  expect(fields.map((field) => second!.lineOf(field))).toEqual([7, 11, 8, 7]);
});

test.each([
  ['lone CRs', '# comment\ra: 1\r---\ra: 2'],
  ['a sequence of JSON objects', '{\n"a": 1\n}\n{"a": 2}'],
  ['a repeated key in another kind', 'a: 0\na: 1\n---\na: 2'],
])('reads a file with %s', (_, text) => {
  const manifests = parse(text);
  expect(manifests.map(({ content }) => content)).toEqual([{ a: 1 }, { a: 2 }]);
  expect(manifests[1]!.lineOf(['a'])).toBe(4);
});

test('resolves anchors and merge keys', () => {
  expect(parse('a: &x { b: 1, c: 2 }\nd: { <<: *x, c: 3 }')[0]!.content).toEqual({
    a: { b: 1, c: 2 },
    d: { b: 1, c: 3 },
  });
});

test.each([
  ['a repeated key', 'apiVersion: quorum-operator.io/v1alpha1\na: hunter2\na: hunter2', 3],
  ['a bad block scalar', 'a: 1\npassword: >hunter2\n', 2],
  ['an unknown alias', 'password: *hunter2', 1],
  ['an alias that contains itself', '&hunter2 { kind: List, items: [*hunter2] }', 1],
])('reports %s with its line and without its text, and reads the next document', (_, text, line) => {
  const [broken, next] = parse(`${text}\n---\nok: 1`);
  expect([broken!.syntax?.reason, broken!.lineOf([]), next!.content]).toEqual(['YamlInvalid', line, { ok: 1 }]);
  expect(JSON.stringify(broken)).not.toContain('hunter2');
});

// The values are those that kubectl 1.34 prints for `annotate --local -o json`.
test.each([
  ['no', false],
  ['Y', true],
  ['oFF', 'oFF'],
  ['"yes"', 'yes'],
  ['~', null],
  [`0x${'a1'.repeat(20)}`, `0x${'a1'.repeat(20)}`],
  [`0x${'00'.repeat(19)}aa`, 170],
  ['0012', 10],
  ['0019', 19],
  ['1_000', 1000],
  ['1e3', 1000],
  ['1e999', '1e999'],
  ['500m', '500m'],
  ['12:30', '12:30'],
  ['2027-01-01', '2027-01-01'],
])('reads %s as kubectl does', (text, value) => {
  expect(parse(`value: ${text}`)[0]!.content).toEqual({ value });
});
