import { signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'

// What the node answers: web/watch.go and web/job.go have the same in Go.

export interface Rates { 'records-in': number; 'records-out': number; 'bytes-in': number; 'bytes-out': number; read?: number }

export interface Lag { pending: number; records: number; bytes: number; 'per-second': number }
export interface Split { id: string; watermark: number; moved: number; idle: boolean; lag?: Lag }

export interface Subtask {
  index: number; state: string; attempt: number; taskmanager: string; host: string; pid?: string; started: number; ended: number
  'records-in': number; 'records-out': number; 'bytes-in': number; 'bytes-out': number
  recent: Rates; busy: number; backpressured: number; watermark: number; 'late-dropped': number; rejected: number
  written?: number; 'written-per-second'?: number
  'inbox-frames': number; 'inbox-limit': number; splits?: Split[]; 'hot-keys'?: { key: string; share: number }[]
}

export interface Operator { name: string; title?: string; last?: boolean; received?: number; emitted?: number; share?: number; sink?: { destination?: string } }
export interface Progress { done: number; left: number }
export interface Latency { millis: number; at: number; committed?: number }

export interface Vertex {
  id: string; name: string; parallelism: number; 'max-parallelism': number; 'slot-sharing-group': string; subtasks: Subtask[]; operators?: Operator[]
  title?: string; titles?: string[]
}
export interface Edge { from: string; to: string; ship: string; input?: number }
export interface Usage { cores: number; waiting: number; 'memory-bytes': number }
interface About { owner?: string; usage?: Usage; 'tables-read'?: string[]; 'tables-written'?: string[] }
export interface Failure { time: number; cause: string; stack?: string; region: number; attempt: number; task?: string; 'task-title'?: string; taskmanager?: string; host?: string }

export interface Job extends About {
  id: string; name: string; state: string; reason?: string; started: number; ended: number; changed: number; parallelism: number
  'max-parallelism': number; attempt: number; restarts: number; fingerprint?: string
  config: { 'restart-strategy': string; params?: Record<string, string>; 'from-savepoint'?: string; program?: string; executable?: string; settings?: Record<string, string> }
  vertices?: Vertex[]; edges?: Edge[]; failures?: Failure[]; progress?: Progress; latency?: Latency; 'stopped-tables'?: { name: string }[]
}

export type Kind = 'limit' | 'held' | 'time' | 'fail' | 'none'

/** Something that people should know, in words: "SUBJECT text". */
export interface Finding {
  kind: Kind; job?: string; table?: string; vertex?: string; subject: string; text: string; more?: string; since?: number; page?: string
  help?: string
}

/** The types of web/health.go. */
export interface Health { status: string; lag: number; causes?: Finding[] }
export interface TableHealth extends Health {
  name: string; job?: string; state: string; freshness: number; refreshed?: number; size?: number; answer: Finding
}

/** Job.Titled of web/titles.go: the job with the names that people read. */
export function titled(j: Job): Job {
  const named = <T extends { name: string; title?: string }>(x: T) => ({ ...x, name: x.title ?? x.name })
  return {
    ...j, vertices: j.vertices?.map((v) => ({ ...named(v), operators: v.operators?.map(named) })),
    failures: j.failures?.map((f) => ({ ...f, task: f['task-title'] ?? f.task })),
  }
}

export interface Holder { vertex: string; name: string; subtask: number; taskmanager?: string; split?: string; since?: number; why: string; release: string[] }
export interface Wait { vertex: string; step: string; kind: string; next?: number; waiting?: number; 'event-time': number; behind: number; holder?: Holder }

export interface Diagnosis { now: number; job: Job; health?: Health; holds?: Finding; answer: Finding; waits: Wait[]; 'dead-ends'?: Finding[]; outputs?: Finding[]; faults?: Finding[] }

export interface Glance extends About {
  id: string; name: string; state: string; reason?: string; started: number; ended: number; parallelism: number; reads: number; behind: number
  holds?: Finding; 'checkpoint-at'?: number; 'checkpoint-took'?: number; restarts: number; pending?: number
  title?: string; program?: string; 'replaced-by'?: string; health?: Health
  progress?: Progress; latency?: Latency
}
export interface Node {
  name: string; roles: string; leader: boolean; http: string; slots: number; free: number; started: number
  usage?: { cores: number; load: number; memory: number; 'memory-limit': number; heap: number; goroutines: number }
}
export interface Watch { now: number; version: string; answer: Finding; wrong: Finding[]; jobs: Glance[]; nodes: Node[]; tables?: TableHealth[] }

export const titleOf = (j: { name: string; title?: string }) => j.title ?? j.name
export const isReplaced = (j: Glance) => !!j['replaced-by']

export interface Series { id: string; name?: string; in: number[]; out: number[]; busy: number[]; blocked: number[]; behind: number[] }
export interface History { to: number; step: number; series: Series[]; full?: boolean }

export interface CheckpointVertex {
  id: string; size: number; subtasks: number; acknowledged: number; 'last-acknowledged': number
  parts?: { index: number; acked: number; size: number; barrier: number; aligned: number; wrote: number }[]
}
export interface Checkpoint {
  id: number; status: string; savepoint: boolean; stops: boolean; triggered: number; completed: number; size: number; subtasks: number
  acknowledged: number; location?: string; discarded?: boolean; cause?: string; 'failed-at'?: number; vertices?: CheckpointVertex[]
}
export interface Checkpoints {
  settings: { interval: number; timeout: number; storage: string; retained: number }
  counts: { total: number; completed: number; failed: number; restored: number; 'in-progress': number }
  completed?: Checkpoint; failed?: Checkpoint; savepoint?: Checkpoint; history: Checkpoint[]
}

export interface LogLine { time: number; level: string; member: string; job?: string; text: string }
export interface Event { number: number; time: number; kind: string; text: string }
export interface Program { name: string; doc: string; params?: { name: string; default: string; doc: string }[] }
/** An executable that was handed to the cluster. */
export interface Executable { digest: string; name: string; size: number; uploaded: number; jobs?: Program[] }
export interface Actor {
  pid: string; parent?: string; kind: string; name: string; state: string; attempt: number; job?: string; member: string; mailbox: number; lanes: number
  'held-lanes': number; credit: number; outputs: number; busy: number; backpressured: number; last?: string; 'last-time': number; restarts: number
  query?: { user?: string; text?: string; started: number; memory: number; disk: number }
}

// The token stays in this tab: it goes into a header, never into an address.
const tokenKey = 'weir-token'
export const tokenNeeded = signal(false)
/** Where the browser can log in, if the cluster has an identity provider. */
export const loginAt = signal('')
export const paused = signal(false)
/** When the node was last heard of, and what went wrong since. */
export const heard = signal(0)
export const silent = signal('')
const again = signal(0)

export const hasToken = () => !!sessionStorage.getItem(tokenKey)

export function setToken(t: string) {
  sessionStorage.setItem(tokenKey, t.trim())
  tokenNeeded.value = false
  again.value++
}

export class Refused extends Error {
  constructor(readonly status: number, text: string) { super(text) }
}

/** fetch with the token. It throws what the node refuses. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers)
  const token = sessionStorage.getItem(tokenKey)
  if (token) headers.set('Authorization', 'Bearer ' + token)
  if (init.body && !(init.body instanceof FormData)) headers.set('Content-Type', 'application/json')
  const r = await fetch(path, { ...init, headers })
  if (r.status === 401) {
    loginAt.value = r.headers.get('Weir-Login') ?? ''
    tokenNeeded.value = true
  }
  if (!r.ok) {
    let said = r.statusText
    try { said = (await r.json()).errors.join('; ') } catch { /* no JSON: the status has to do */ }
    throw new Refused(r.status, said)
  }
  return r
}

export async function call<T>(path: string, init: RequestInit = {}): Promise<T> {
  const text = await (await request(path, init)).text()
  return text === '' ? (undefined as T) : JSON.parse(text)
}

export const post = <T>(path: string, body: unknown = {}) => call<T>(path, { method: 'POST', body: JSON.stringify(body) })

/** 32 hex digits that make a request safe to repeat. */
export const newKey = () => Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('')

export function retry() { again.value++ }

/**
 * What path answers, asked for again every so many milliseconds while the page is looked at. Old data stays while new is under
 * way, and when there is none.
 */
export function useLive<T>(path: string | null, every = 1000): { data?: T; error?: Error } {
  const [got, set] = useState<{ path: string | null; data?: T; error?: Error }>({ path: null })
  const round = again.value
  const stopped = paused.value
  useEffect(() => {
    if (path === null) return
    const quit = new AbortController()
    let timer = 0
    const ask = async () => {
      if (!document.hidden) {
        try {
          const data = await call<T>(path, { signal: quit.signal })
          heard.value = Date.now()
          silent.value = ''
          set({ path, data })
        } catch (e) {
          if (quit.signal.aborted) return
          const error = e as Error
          if (!(error instanceof Refused) || error.status >= 500) silent.value = error.message
          set((old) => ({ path, data: old.path === path ? old.data : undefined, error }))
        }
      }
      if (!quit.signal.aborted && !stopped) timer = window.setTimeout(ask, every)
    }
    ask()
    return () => { quit.abort(); clearTimeout(timer) }
  }, [path, every, round, stopped])
  return got.path === path ? got : {}
}

/** Waits for work that goes on after its request was answered. */
export async function finished(job: string, trigger: string): Promise<{ location?: string }> {
  for (;;) {
    const p = await call<{ done: boolean; location?: string; error?: string }>(`weir/v1/jobs/${encodeURIComponent(job)}/triggers/${trigger}`)
    if (p.error) throw new Error(p.error)
    if (p.done) return p
    await new Promise((r) => setTimeout(r, 400))
  }
}
