import dagre from '@dagrejs/dagre'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Edge, Vertex } from './api'
import { percent, rate, wrap } from './format'
import type { Work } from './job'
import { choose, jobPage, route } from './route'
import { inputOf } from './sample'

const width = 208
/** The characters in a line of a vertex's name, and the most lines. */
const [lineLength, maxLines] = [24, 6]
const lineHeight = 17
/** A graph of up to manyVertices is never shrunk below this scale unless the user asks, so that its text can be read. */
const [readable, manyVertices] = [0.92, 100]

/** The name of a vertex, with each operator on a line of its own. */
function linesOf(v: Vertex): string[] {
  const lines = v.name.split(/ (?=→ )/).flatMap((operator) => wrap(operator, lineLength))
  return lines.length > maxLines ? [...lines.slice(0, maxLines - 2), '…', lines.at(-1)!] : lines
}

const heightOf = (v: Vertex) => 50 + lineHeight * linesOf(v).length

interface Box { x: number; y: number }
interface Layout { w: number; h: number; boxes: Map<string, Box>; lines: { d: string; x: number; y: number }[] }

/** The places do not change while the job runs: only a new graph, or a turned phone, is laid out anew. */
export function layout(vertices: { id: string; width: number; height: number }[], edges: Pick<Edge, 'from' | 'to'>[], down: boolean): Layout {
  const g = new dagre.graphlib.Graph({ multigraph: true })
  g.setGraph({ rankdir: down ? 'TB' : 'LR', nodesep: 20, ranksep: down ? 44 : 76, marginx: 8, marginy: 8 })
  g.setDefaultEdgeLabel(() => ({}))
  for (const v of vertices) g.setNode(v.id, { width: v.width, height: v.height })
  edges.forEach((e, i) => g.setEdge(e.from, e.to, {}, String(i)))
  dagre.layout(g)
  const boxes = new Map(vertices.map((v) => { const n = g.node(v.id); return [v.id, { x: n.x - n.width / 2, y: n.y - n.height / 2 }] }))
  const lines = edges.map((e, i) => {
    const p = (g.edge(e.from, e.to, String(i)) as { points: Box[] }).points
    p[0] = port(g.node(e.from), p[1], down)
    p[p.length - 1] = port(g.node(e.to), p.at(-2)!, down)
    let d = `M${r(p[0].x)} ${r(p[0].y)}`
    for (let k = 1; k < p.length; k++) {
      const [a, b] = [p[k - 1], p[k]]
      const c = down ? [a.x, (a.y + b.y) / 2, b.x, (a.y + b.y) / 2] : [(a.x + b.x) / 2, a.y, (a.x + b.x) / 2, b.y]
      d += `C${c.map(r).join(' ')} ${r(b.x)} ${r(b.y)}`
    }
    const m = p.length >> 1
    return { d, ...(p.length % 2 ? p[m] : { x: (p[m - 1].x + p[m].x) / 2, y: (p[m - 1].y + p[m].y) / 2 }) }
  })
  const size = g.graph()
  return { w: size.width ?? width, h: size.height ?? 0, boxes, lines }
}

/** The middle of the side of a node that faces a point of another rank. */
function port(n: Box & { width: number; height: number }, towards: Box, down: boolean): Box {
  if (down) return { x: n.x, y: n.y + Math.sign(towards.y - n.y) * n.height / 2 }
  return { x: n.x + Math.sign(towards.x - n.x) * n.width / 2, y: n.y }
}

const r = (n: number) => Math.round(n * 10) / 10

/** Vertices count records, edges do not. An edge has what the other edges on one side of a vertex leave of that vertex' rate. */
function edgeRates(edges: Edge[], work: Map<string, Work>): Map<Edge, number> {
  const sides = new Map<string, { rate: number; edges: Edge[] }>()
  for (const [end, side] of [['to', 'in'], ['from', 'out']] as const) for (const e of edges) {
    const name = side + e[end]
    if (!sides.has(name)) sides.set(name, { rate: work.get(e[end])?.[side] ?? 0, edges: [] })
    sides.get(name)!.edges.push(e)
  }
  const rates = new Map<Edge, number>()
  for (const s of sides.values()) if (s.edges.length === 1 && !rates.has(s.edges[0])) rates.set(s.edges[0], s.rate)
  for (let known = -1; known < rates.size;) {
    known = rates.size
    for (const s of sides.values()) {
      const open = s.edges.filter((e) => !rates.has(e))
      if (open.length === 1) rates.set(open[0], Math.max(0, s.edges.reduce((n, e) => n - (rates.get(e) ?? 0), s.rate)))
    }
  }
  return rates
}

export function Graph({ vertices, edges, work, picked, onPick }: { vertices: Vertex[]; edges: Edge[]; work: Map<string, Work>; picked?: string; onPick: (id: string) => void }) {
  const box = useRef<HTMLDivElement>(null)
  const [room, measure] = useState(900)
  const [zoom, setZoom] = useState(0)
  useEffect(() => {
    const o = new ResizeObserver(([e]) => measure(e.contentRect.width))
    o.observe(box.current!)
    return () => o.disconnect()
  }, [])
  const shape = vertices.map((v) => v.id + v.name).join() + '|' + edges.map((e) => e.from + '>' + e.to).join()
  const laidOut = (down: boolean) => layout(vertices.map((v) => ({ id: v.id, width, height: heightOf(v) })), edges, down)
  // A graph that is too wide runs downwards if it is narrower so. The window decides, so that opening a panel does not turn it.
  const across = useMemo(() => laidOut(false), [shape])
  const tooWide = across.w * readable > Math.min(innerWidth, 1720) - 48
  const downwards = useMemo(() => (tooWide ? laidOut(true) : across), [shape, tooWide])
  const l = downwards.w < across.w ? downwards : across
  const fit = Math.min(1, room / l.w, 0.7 * innerHeight / l.h)
  const natural = Math.min(l === across ? 1.25 : 1, Math.max(room / l.w, vertices.length > manyVertices ? 0.08 : readable))
  const scale = Math.min(1.5, Math.max(0.08, zoom || natural))
  const far = scale < 0.5
  const rates = edgeRates(edges, work)
  useEffect(() => {
    const [at, view] = [picked && l.boxes.get(picked), box.current!]
    if (!at && l !== across) view.scrollLeft = (view.scrollWidth - view.clientWidth) / 2
    if (at) view.scrollTo((at.x + width / 2) * scale - view.clientWidth / 2, at.y * scale - view.clientHeight / 2)
  }, [picked, scale])
  return <>
    {(fit < 0.95 || zoom > 0) && <div class="acts zoom"><button type="button" class="btn" aria-label="Zoom out" onClick={() => setZoom(scale / 1.4)}>−</button>
      <button type="button" class="btn" aria-label="Zoom in" onClick={() => setZoom(scale * 1.4)}>+</button><button type="button" class="btn" onClick={() => setZoom(fit)}>Fit</button></div>}
    <svg class="defs" aria-hidden="true"><defs><pattern id="hatch" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><rect width="5" height="5" style={{ fill: 'var(--held-b)' }} /><rect width="1.5" height="5" style={{ fill: 'var(--held-f)' }} /></pattern></defs></svg>
    <div class={vertices.length > manyVertices ? 'scroll graphbox' : 'scroll'} ref={box}>
      <svg class={'graph' + (far ? ' far' : '')} style={{ width: `${l.w * scale}px`, height: `${l.h * scale}px`, marginInline: l === across ? 0 : 'auto' }} viewBox={`0 0 ${l.w} ${l.h}`} role="group" aria-label="Graph of the job">
        {edges.map((e, i) => {
          const n = rates.get(e)
          const dammed = work.get(e.from)?.kind === 'held' && work.get(e.to)?.kind !== 'none'
          const thick = 1.2 + Math.log10(1 + (n ?? 0)) * 0.8
          return <>{dammed && <path class="dam" d={l.lines[i].d} />}<path class="flow" stroke-width={thick} d={l.lines[i].d} /></>
        })}
        {!far && edges.map((e, i) => {
          const n = rates.get(e)
          if (n === undefined) return null
          const text = rate(n)
          const { x, y } = l.lines[i]
          return <><rect class="chip" x={x - 4 - text.length * 3.2} y={y - 9} width={8 + text.length * 6.4} height="18" rx="3" /><text class="rate" x={x} y={y + 4}>{text}</text></>
        })}
        {vertices.map((v) => <Vertex_ key={v.id} v={v} at={l.boxes.get(v.id)!} w={work.get(v.id)!} picked={v.id === picked} far={far} onPick={onPick} />)}
        {edges.map((e, i) => <a href={jobPage(route.value.parts[1], '', { sample: inputOf(e) })}
          class={route.value.query.get('sample') === inputOf(e) ? 'sampled' : ''} aria-label={`Sample edge ${i + 1}`}
          onClick={(click) => { click.preventDefault(); choose('sample', inputOf(e)) }}>
          <title>Show a sample of the records</title><path class="tap" d={l.lines[i].d} /></a>)}
      </svg>
    </div>
  </>
}

const track = width - 24 - 40

function Vertex_({ v, at, w, picked, far, onPick }: { v: Vertex; at: Box; w: Work; picked: boolean; far: boolean; onPick: (id: string) => void }) {
  const kind = w.kind === 'none' ? '' : ' v-' + w.kind
  const { x, y } = at
  const height = heightOf(v)
  const bottom = y + height
  return <a href={jobPage(route.peek().parts[1], '', { vertex: v.id })} class={(picked ? 'pick' : '') + kind} aria-label={`${v.name}, ${w.says}`} onClick={(e) => { e.preventDefault(); onPick(v.id) }}>
    <title>{v.name}</title>
    <rect class="box" x={x} y={y} width={width} height={height} rx="4" />
    {w.kind === 'limit' && <rect class="gate" x={x - 5} y={y - 6} width="6" height={height + 12} rx="1" />}
    {far ? <text class="nm" x={x + 12} y={y + height / 2 + 9}>{cut(v.name, 12)}</text> : <>
      <text class="nm" y={y + 3}>{linesOf(v).map((line) => <tspan x={x + 12} dy={lineHeight}>{line} </tspan>)}</text>
      <text class="st" x={x + 12} y={bottom - 28}>{w.says}</text><text x={x + width - 10} y={bottom - 28} text-anchor="end">× {v.parallelism}</text>
      <rect class="trk" x={x + 12} y={bottom - 19} width={track} height="9" rx="2" />
      <rect class="bz" x={x + 12} y={bottom - 19} width={track * Math.min(1, w.busy)} height="9" rx="2" />
      {w.blocked > 0.005 && <rect class="bk" x={x + 12 + track * w.busy} y={bottom - 19} width={track * Math.min(1 - w.busy, w.blocked)} height="9" />}
      <text x={x + width - 10} y={bottom - 10} text-anchor="end">{percent(Math.max(w.busy, w.blocked))}</text>
    </>}
  </a>
}

export function cut(s: string, n: number): string { return s.length > n ? s.slice(0, n - 1) + '…' : s }
