/** The fields of every JSON document, from the types at the places that print one: rare fields count like the others. */
import * as path from 'node:path';
import { SyntaxKind } from 'typescript/unstable/ast';
import { API, SignatureKind, SymbolFlags, TypeFlags } from 'typescript/unstable/sync';

const PRINTING =
  /^(agent\/interface\/(cli|api|operations)|agent\/workloads(?=.*\/(cli|operations)\b)|build\/cli)\/(?!.*(\.test\.ts$|\/testing\/))|^(agent\/base|build)\/errors\.ts$/;
/** Which argument of these functions is the document. */
const ARGUMENT = { printResult: 2, answer: 0, emit: 0, ok: 0 };
/** Their results are documents, whatever they are declared as. */
const MAKES_ONE = /AsJson$|Document$|^documentOf$/;
const DEPTH = 8;

/** Each document, named by its place, as lines: `a.b[]: string`, `a.b[] = "word"`, `a always`. */
export function documentsIn(root: string): Map<string, string[]> {
  return withProject(path.join(root, 'tsconfig.json'), ({ program, checker }) => {
    const found = new Map<string, string[]>();
    for (const file of program.getSourceFileNames().toSorted()) {
      const name = path.relative(root, file);
      if (!PRINTING.test(name)) continue;
      const source = program.getSourceFile(file);
      const visit = (node, maker = false) => {
        const type = documentAt(checker, node, name, maker);
        const lines = type === undefined ? [] : fieldsOf(checker, type);
        const line = source.text.slice(0, node.end).split('\n').length;
        if (lines.length > 0) found.set(`${name}:${line}`, lines);
        // Recordings of e3b34e43 list what stands below the only field of a response, too.
        if (node.expression?.text === 'defineOperation' && checker.getPropertiesOfType(type).length === 1) {
          const [inner] = checker.getTypeOfSymbol(checker.getPropertiesOfType(type));
          found.set(`${name}:${line} (its field)`, fieldsOf(checker, inner));
        }
        const isFunction = node.kind === SyntaxKind.FunctionDeclaration;
        node.forEachChild((child) => void visit(child, isFunction ? MAKES_ONE.test(node.name.text) : maker));
      };
      visit(source);
    }
    return found;
  });
}

/** The members of the classes and interfaces that `pulumi/index.ts` exports, with their types as declared. */
export function pulumiMembersIn(root: string): string[] {
  return withProject(path.join(root, 'pulumi', 'tsconfig.json'), ({ program }) => {
    const exported = program.getSourceFile(path.join(root, 'pulumi', 'index.ts')).text;
    const lines = [...exported.matchAll(/(\w+)(?=,| \})/g)].map(([, name]) => name);
    for (const file of program.getSourceFileNames().filter((it) => path.dirname(it).endsWith('/pulumi'))) {
      const source = program.getSourceFile(file);
      for (const { name, members = [] } of source.statements.filter((it) => lines.includes(it.name?.text)))
        for (const { name: member, type } of [...members].filter((it) => it.type !== undefined))
          lines.push(`${name.text}.${member.text}: ${source.text.slice(type.pos, type.end).trim()}`);
    }
    return lines;
  });
}

function withProject<T>(config: string, read: (project) => T): T {
  const api = new API({ cwd: path.dirname(config) });
  try {
    return read(api.updateSnapshot({ openProject: config }).getProject(config));
  } finally {
    api.close();
  }
}

function documentAt(checker, node, file: string, maker: boolean) {
  if (node.kind === SyntaxKind.ReturnStatement && maker) return checker.getTypeAtLocation(node.expression);
  if (node.kind === SyntaxKind.CallExpression) {
    const called = node.expression.name?.text ?? node.expression.text;
    if (Object.hasOwn(ARGUMENT, called)) return checker.getTypeAtLocation(node.arguments[ARGUMENT[called]]);
    if (called === 'defineOperation') return responseOf(checker, checker.getTypeAtLocation(node));
  }
  // What `rollout` says of each machine.
  const isVerb = file.includes('rollout') && ['work', 'document'].includes(node.name?.text);
  if (!isVerb || ![SyntaxKind.PropertyAssignment, SyntaxKind.MethodDeclaration].includes(node.kind)) return;
  const [signature] = checker.getSignaturesOfType(checker.getTypeAtLocation(node), SignatureKind.Call);
  return signature && awaited(checker, checker.getReturnTypeOfSignature(signature));
}

function responseOf(checker, operation) {
  const handle = checker.getPropertiesOfType(operation).filter(({ name }) => name === 'handle');
  const [signature] = checker.getSignaturesOfType(checker.getTypeOfSymbol(handle)[0], SignatureKind.Call);
  return awaited(checker, checker.getReturnTypeOfSignature(signature));
}

function awaited(checker, type) {
  return type.getSymbol()?.name === 'Promise' ? checker.getTypeArguments(type)[0] : type;
}

function fieldsOf(checker, top): string[] {
  const lines = new Set<string>();
  const walk = (at: string, types, depth: number) => {
    const variants = types
      .flatMap((type) => (type.isUnionType() ? type.getTypes() : [type]))
      .filter((type) => !(type.flags & (TypeFlags.Undefined | TypeFlags.Void)));
    const of = (kind: string) => variants.filter((type) => kindOf(checker, type) === kind);
    const kinds = [...new Set(variants.map((type) => kindOf(checker, type)))].sort();
    if (at !== '' && kinds.length > 0 && !kinds.includes('unknown')) lines.add(`${at}: ${kinds.join(' | ')}`);
    // The sentences for people are no part of the promise.
    for (const type of variants)
      if (type.isStringLiteralType() && !/\s/.test(type.value)) lines.add(`${at} = "${type.value}"`);
    if (depth === DEPTH) return;
    const items = of('array').flatMap((type) => checker.getTypeArguments(type));
    if (items.length > 0) walk(`${at}[]`, items, depth + 1);
    const objects = of('object');
    const values = objects.flatMap((type) => checker.getIndexInfosOfType(type).map((it) => it.valueType));
    if (values.length > 0) walk(`${at}.*`, values, depth + 1);
    const members = objects.flatMap((type) => checker.getPropertiesOfType(type));
    for (const [name, symbols] of Map.groupBy(members, (symbol) => symbol.name)) {
      const inner = checker.getTypeOfSymbol(symbols);
      const mayLack = (type) => (type.isUnionType() ? type.getTypes() : [type]).some(isUndefined);
      const isOptional = symbols.some(({ flags }) => flags & SymbolFlags.Optional) || inner.some(mayLack);
      walk(`${at}.${name}`, inner, depth + 1);
      if (symbols.length === objects.length && !isOptional) lines.add(`${at}.${name} always`);
    }
  };
  walk('', [top], 0);
  return [...lines].sort();
}

function isUndefined({ flags }): boolean {
  return (flags & TypeFlags.Undefined) !== 0;
}

function kindOf(checker, type): string {
  if (type.flags & TypeFlags.StringLike) return 'string';
  if (type.flags & TypeFlags.NumberLike) return 'number';
  if (type.flags & TypeFlags.BooleanLike) return 'boolean';
  if (type.flags & TypeFlags.Null) return 'null';
  if (!(type.flags & (TypeFlags.Object | TypeFlags.Intersection))) return 'unknown';
  if (checker.isArrayType(type) || checker.isTupleType(type)) return 'array';
  // Neither is JSON.
  const isFunction = checker.getSignaturesOfType(type, SignatureKind.Call).length > 0;
  return isFunction || /^(Buffer|Uint8Array|Date|Map|Set)$/.test(type.getSymbol()?.name)
    ? 'unknown'
    : 'object';
}
