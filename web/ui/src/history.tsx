import { useEffect, useMemo, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import { type Edge, type History, type Job, type Kind, type Vertex, useLive } from './api'
import { percent, rate, size, span, when } from './format'
import { isDark } from './frame'
import { Choice } from './parts'
import { choose, route } from './route'

/** From which share of its time a vertex counts as backpressured: web/holds.go has the same. */
export const lastHeld = 0.3
const atLimit = 0.8

const units = { rate, span, size, percent }

/** The seconds of history that the address asks for; '' for the lifetime of the job, or an hour of a node. */
const chosenSpan = () => route.value.query.get('span') ?? ''

const spans: [string, string][] = [['600', '10 min'], ['3600', '1 h'], ['21600', '6 h'], ['86400', '24 h']]

/** The shortest span, in seconds, that covers a lifetime. */
export const spanFor = (ms: number) => [120, 600, 1800, 3600, 21600].find((s) => s * 1000 > ms + 10_000) ?? 86400

export const SpanChoice = ({ job }: { job?: boolean }) =>
  <Choice name="Span" of={job ? [['', 'Lifetime'], ...spans] : spans} value={chosenSpan() || (job ? '' : '3600')} onChoose={(v) => choose('span', v)} />

/** The history of a job, or of all nodes. A job's begins no earlier than the job and ends with it. */
export function useHistory(job?: Job, now = 0): History | undefined {
  const age = job ? (job.ended || now) - job.started : Infinity
  const query = new URLSearchParams({ span: chosenSpan() || String(job ? spanFor(age) : 3600), points: '180' })
  if (job?.ended) query.set('to', String(job.ended))
  const past = useLive<History>(`weir/v1${job ? '/jobs/' + encodeURIComponent(job.id) : ''}/history?${query}`, age < 120_000 ? 2000 : 10_000).data
  return useMemo(() => {
    if (!past || !job) return past
    const points = Math.max(2, Math.floor(past.to / past.step) - Math.floor(job.started / past.step) + 1)
    const cut = (values: number[]) => values.slice(-points)
    return { ...past, series: past.series.map((s) => ({ ...s, in: cut(s.in), out: cut(s.out), busy: cut(s.busy), blocked: cut(s.blocked), behind: cut(s.behind) })) }
  }, [past])
}

/** A time on an axis, with seconds if the axis is short. */
const tick = (ms: number, length: number) => when(ms, Date.now()).slice(-8, length < 600_000 ? undefined : -3)

/** The labels of a time axis, without those that an edge of the chart would cut off. */
function timeLabels(u: uPlot, seconds: number[]): string[] {
  const [min, max] = [u.scales.x.min!, u.scales.x.max!]
  const margin = (28 * (max - min)) / u.width
  return seconds.map((t) => (t - min < margin || max - t < margin ? '' : tick(t * 1000, (max - min) * 1000)))
}

/** The page's colours as the canvas needs them. */
function colour(name: string): string {
  const probe = document.createElement('i')
  probe.style.color = `var(${name})`
  document.body.append(probe)
  const c = getComputedStyle(probe).color
  probe.remove()
  return c
}

export const historyIsFull = 'A node keeps the history of about 200 jobs, and later ones get no charts. Use a metrics reporter for those.'

/** One line over time, with two grid lines and their values above them. */
export function Plot({ title, past, values, unit, onPoint, limit }: {
  title: string; past?: History; values?: number[]; unit: keyof typeof units; onPoint?: (i: number | null) => void; limit?: boolean
}) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot | null>(null)
  const say = units[unit]
  const dark = isDark.value
  useEffect(() => {
    const el = box.current!
    const ink2 = colour('--ink-2')
    const line = colour('--line')
    const font = '12px ' + getComputedStyle(el).fontFamily
    const u = new uPlot({
      width: el.clientWidth, height: 128, legend: { show: false }, padding: [18, 0, 0, 0],
      cursor: { y: false, sync: { key: 'past' }, points: { show: false } },
      scales: { x: { time: true }, y: { range: (_u, _min, max) => [0, nice(max || 2, unit)] } },
      axes: [{ stroke: ink2, font, size: 22, space: 80, grid: { show: false }, ticks: { show: false }, values: timeLabels }, { show: false }],
      series: [{}, { stroke: colour(limit ? '--limit-f' : '--ink'), width: 1.5, points: { show: (u) => u.data[0].length <= 12, size: 4 }, spanGaps: false }],
      hooks: {
        drawAxes: [(u) => {
          const c = u.ctx
          const top = u.scales.y.max ?? 1
          const { left, width } = u.bbox
          c.save()
          c.textAlign = 'left'
          c.textBaseline = 'alphabetic'
          c.font = `${12 * devicePixelRatio}px ${getComputedStyle(el).fontFamily}`
          for (const v of [top, top / 2]) {
            const y = Math.round(u.valToPos(v, 'y', true)) + 0.5
            c.strokeStyle = line
            c.beginPath(); c.moveTo(left, y); c.lineTo(left + width, y); c.stroke()
            c.fillStyle = ink2
            c.fillText(say(v), left, y - 4 * devicePixelRatio)
          }
          c.restore()
        }],
        setCursor: [(u) => onPoint?.(u.cursor.idx ?? null)],
      },
    }, [[], []], el)
    plot.current = u
    const o = new ResizeObserver(() => u.setSize({ width: el.clientWidth, height: 128 }))
    o.observe(el)
    return () => { o.disconnect(); u.destroy() }
  }, [dark, limit])
  useEffect(() => {
    if (!past || !values || !plot.current) return
    const x = values.map((_, i) => (past.to - (values.length - 1 - i) * past.step) / 1000)
    plot.current.setData([x, values.map((v) => (v < 0 ? null : v))])
  }, [past, values?.at(-1), dark, limit])
  const last = values?.findLast((v) => v >= 0)
  const refused = past?.full && !values
  return <div><div class="legend"><b>{title}</b><span>{last !== undefined ? 'now ' + say(last) : refused ? 'no chart' : 'no data yet'}</span></div>
    {refused && <p class="q">{historyIsFull}</p>}
    <div class="uplotbox" ref={box} role="img" aria-label={title + (last === undefined ? '' : ', now ' + say(last))} /></div>
}

/** The end of an axis: so that its half is round, too. */
function nice(max: number, unit: keyof typeof units): number {
  if (unit === 'percent') return 1
  if (unit === 'size') return 2 ** Math.ceil(Math.log2(Math.max(2, max)))
  const steps = unit === 'span' && max > 800 ? [1e3, 2e3, 6e3, 12e3, 2e4, 3e4, 6e4, 12e4, 36e4, 72e4, 12e5, 18e5, 36e5, 72e5, 216e5, 432e5, 864e5] : []
  const fit = steps.find((s) => s >= max)
  if (fit) return fit
  const p = 10 ** Math.floor(Math.log10(max))
  return ([1, 2, 4, 6, 8, 10].find((f) => f * p >= max) ?? 10) * p
}

/** For each vertex when it was backpressured, and when it was the bottleneck. */
export function Ribbons({ past, vertices, edges }: { past: History; vertices: Vertex[]; edges: Edge[] }) {
  const rows = useMemo(() => vertices.map((v) => ({ v, parts: parts(past, v.id, edges) })), [past])
  const shown = rows.filter((r) => r.parts.length > 0).slice(0, 12)
  const first = past.to - past.step * ((past.series[0]?.in.length ?? 1) - 1)
  if (shown.length === 0) return <p class="q">No backpressure in this period.</p>
  return <div class="ribbons">
    {shown.map(({ v, parts }) => <><span class="cut" title={v.name}>{v.name}</span><div class="ribbon">
      {parts.map((p) => <i class={p.kind} style={{ left: p.from + '%', width: p.to - p.from + '%' }} title={when(first + (past.to - first) * (p.from / 100), Date.now())} />)}</div></>)}
    <span class="wide" /><div class="ticks">{[0, 0.25, 0.5, 0.75].map((f) => <span>{tick(first + f * (past.to - first), past.to - first)}</span>)}<span>now</span></div>
  </div>
}

/** Since when a vertex has been the bottleneck without a pause, if that is known. */
export function heldSince(past: History | undefined, id: string | undefined, edges: Edge[]): number | undefined {
  if (!past || !id) return undefined
  const last = parts(past, id, edges).at(-1)
  if (last?.kind !== 'limit' || last.to < 100 - 150 / past.series[0].in.length) return undefined
  return past.to - (past.step * (past.series[0].in.length - 1) * (100 - last.from)) / 100
}

function parts(past: History, id: string, edges: Edge[]): { kind: Kind; from: number; to: number }[] {
  const s = past.series.find((x) => x.id === id)
  if (!s) return []
  const before = edges.filter((e) => e.to === id).map((e) => past.series.find((x) => x.id === e.from))
  const out: { kind: Kind; from: number; to: number }[] = []
  const n = s.busy.length
  for (let i = 0; i < n; i++) {
    const holds = before.some((b) => b && b.blocked[i] >= lastHeld)
    const kind: Kind = s.blocked[i] >= lastHeld ? 'held' : holds && s.busy[i] >= atLimit / 2 ? 'limit' : 'none'
    if (kind === 'none') continue
    const last = out.at(-1)
    if (last && last.kind === kind && Math.abs(last.to - (100 * i) / n) < 0.01) last.to = (100 * (i + 1)) / n
    else out.push({ kind, from: (100 * i) / n, to: (100 * (i + 1)) / n })
  }
  return out
}
