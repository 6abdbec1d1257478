import { useMemo } from 'preact/hooks'
import { useLive } from './api'

/** A materialized table. inputs are the full names of the tables that its query reads; one of release 0.4 does not list them. */
export interface Definition { name: string; path: string[]; query: string; inputs: string[] }

/** Splits CREATE TABLE … WITH (options) AS query, the form in which the catalog stores a materialized table. */
function parse(text: string): { options: Map<string, string>; query: string } {
  const options = new Map<string, string>()
  let depth = 0
  for (const token of text.matchAll(/'((?:[^']|'')*)'(?: = '((?:[^']|'')*)')?|`[^`]*`|[()]|\bAS\b/g)) {
    if (token[0] === '(') depth++
    else if (token[0] === ')') depth--
    else if (token[0] === 'AS' && depth === 0) return { options, query: text.slice(token.index + 2).trim() }
    else if (token[2] !== undefined) options.set(token[1], token[2].replaceAll("''", "'"))
  }
  return { options, query: '' }
}

/** Reads a list of the type Input of sql/catalog/inputs.go. */
function inputsOf(json = ''): string[] {
  try {
    return [...new Set((JSON.parse(json) as { kind: string; path: string[] }[]).filter((i) => i.kind !== 'view').map((i) => i.path.join('.')))]
  } catch {
    return []
  }
}

/** The materialized tables that the user may see. */
export function useDefinitions(): Definition[] {
  const { data } = useLive<{ objects: Record<string, string> }>('weir/v1/catalog?under=materialized-', 3000)
  return useMemo(() => Object.entries(data?.objects ?? {}).flatMap(([key, text]) => {
    const [{ options, query }, path] = [parse(text), key.split('\0').slice(1)]
    return options.get('connector') === 'materialized' ? [{ name: path.join('.'), path, query, inputs: inputsOf(options.get('inputs')) }] : []
  }), [data])
}

/** The owners of tables, by their full names. */
export function useOwners(): Map<string, string> {
  const { data } = useLive<{ objects?: { kind: string; name: string; owner?: string }[] }>('weir/v1/owners', 10_000)
  return new Map(data?.objects?.filter((o) => o.kind === 'table' && o.owner).map((o) => [o.name, o.owner!]))
}
