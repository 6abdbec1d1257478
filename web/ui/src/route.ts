import { signal } from '@preact/signals'

/** The address behind #, in parts: each page has one that can be sent to somebody. */
export const route = signal(read())

function read(): { parts: string[]; query: URLSearchParams } {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?')
  return { parts: path.split('/').filter(Boolean).map(decoded), query: new URLSearchParams(query) }
}

/** An address that was cut off on its way names nothing, but the page still opens. */
function decoded(part: string): string {
  try { return decodeURIComponent(part) } catch { return part }
}

addEventListener('hashchange', () => { route.value = read() })

export function to(...parts: string[]): string {
  return '#/' + parts.map(encodeURIComponent).join('/')
}

export function jobPage(id: string, page = '', query: Record<string, string> = {}): string {
  const q = new URLSearchParams(query).toString()
  return to('jobs', id, ...(page ? [page] : [])) + (q ? '?' + q : '')
}

/** Changes a part of the query, without a step back in the browser's history. */
export function choose(key: string, value: string | null) {
  const q = new URLSearchParams(route.value.query)
  if (value === null || value === '') q.delete(key)
  else q.set(key, value)
  const text = q.toString()
  history.replaceState(null, '', '#/' + route.value.parts.map(encodeURIComponent).join('/') + (text ? '?' + text : ''))
  route.value = read()
}

export const tablePage = (name: string) => to('tables', name)
export const lineagePage = (table: string) => '#/lineage?table=' + encodeURIComponent(table)
