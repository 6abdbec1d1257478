import { request } from './api'

// One line of the answer: web/sql.go has the same in Go.
interface Row { op: string; values: (string | null)[] }
interface Message { plan?: string; columns?: { name: string; type: string }[]; rows?: Row[]; job?: string; note?: string; error?: string }

export const shownRows = 200
/** Of a larger result the oldest rows are forgotten. */
const keptRows = 50_000

/** What a script has given so far. The table is what the changes add up to; an updated row keeps its place. */
export class Run {
  last: Message = {}
  said: Message[] = []
  table = new Map<number, Row>()
  changes: Row[] = []
  forgotten = 0
  running = true
  readonly quit = new AbortController()
  private places = new Map<string, number[]>()
  private updated?: number
  private next = 0

  take(m: Message) {
    this.last = { ...this.last, ...m }
    if (m.job || m.note) this.said.push(m)
    if (m.columns) { this.table.clear(); this.places.clear(); this.changes = []; this.forgotten = 0 }
    for (const row of m.rows ?? []) this.change(row)
    this.changes = this.changes.concat(m.rows ?? []).slice(-shownRows)
    this.settle()
    for (const row of this.table.values()) {
      if (this.table.size <= keptRows) break
      this.change({ ...row, op: '-D' })
      this.settle()
      this.forgotten++
    }
  }

  private change(row: Row) {
    const key = JSON.stringify(row.values)
    const places = this.places.get(key) ?? []
    if (row.op.startsWith('-')) {
      this.settle()
      this.updated = places.shift()
    } else {
      const place = this.updated ?? this.next++
      this.updated = undefined
      places.push(place)
      this.table.set(place, row)
    }
    if (places.length > 0) this.places.set(key, places)
    else this.places.delete(key)
  }

  /** Removes a row that was taken away, as no other has come in its place. */
  private settle() {
    if (this.updated !== undefined) this.table.delete(this.updated)
    this.updated = undefined
  }

  async read(script: string) {
    try {
      const answer = await request('weir/v1/sql', { method: 'POST', body: JSON.stringify({ script }), signal: this.quit.signal })
      const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader()
      for (let rest = '', part = await reader.read(); !part.done; part = await reader.read()) {
        const lines = (rest + part.value).split('\n')
        rest = lines.pop()!
        for (const line of lines) this.take(JSON.parse(line))
        await new Promise((r) => setTimeout(r, 20)) // a fast query waits, and the page stays usable
      }
    } catch (e) {
      if (!this.quit.signal.aborted) this.take({ error: (e as Error).message })
    }
    this.running = false
  }
}
