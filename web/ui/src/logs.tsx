import { useEffect, useRef } from 'preact/hooks'
import { type Glance, type Job, type LogLine, isReplaced, titleOf, useLive } from './api'
import { nodeName, when } from './format'
import { Choice, Empty } from './parts'
import { choose, jobPage, route } from './route'

const levels: [string, string][] = [['DEBUG', 'All'], ['INFO', 'Info'], ['WARN', 'Warnings'], ['ERROR', 'Errors']]

/** The logs of all nodes together, followed. */
export function Logs({ job, jobs }: { job?: Job; jobs?: Glance[] }) {
  const q = route.value.query
  const level = q.get('level') ?? 'DEBUG'
  const text = q.get('text') ?? ''
  const actor = q.get('actor') ?? ''
  const ask = new URLSearchParams({ limit: '500', level, text, actor, job: job?.id ?? '' })
  const { data, error } = useLive<{ lines: LogLine[]; errors?: Record<string, string> }>('weir/v1/logs?' + ask, 1500)
  const box = useRef<HTMLDivElement>(null)
  const follows = useRef(true)
  useEffect(() => { if (follows.current && box.current) box.current.scrollTop = box.current.scrollHeight }, [data])
  return <section>
    <div class="h"><h2>{job ? 'Log of the job, from all nodes' : 'Logs of all nodes'}</h2><div class="end">
      {jobs && <select aria-label="Job" onChange={(e) => { location.hash = jobPage(e.currentTarget.value, 'logs', { level, text }) }}><option>All jobs</option>
        {jobs.filter((j) => !isReplaced(j)).map((j) => <option key={j.id} value={j.id}>{titleOf(j)} ({j.id})</option>)}</select>}
      {job && <select aria-label="Actor" value={actor} onChange={(e) => choose('actor', e.currentTarget.value)}><option value="">All actors</option>
        {job.vertices?.map((v) => <><option value={v.id}>{v.name}</option>{v.parallelism > 1 && v.subtasks.map((s) => <option value={`${v.id}.${s.index}`}>{v.name} ({s.index + 1}/{v.parallelism})</option>)}</>)}</select>}
      <input type="search" aria-label="Filter by text" placeholder="Filter by text" value={text} onInput={(e) => choose('text', e.currentTarget.value)} />
      <Choice name="Level" of={levels} value={level} onChoose={(v) => choose('level', v)} /></div></div>
    {data?.errors && <p class="q">No answer from {Object.keys(data.errors).join(', ')}.</p>}
    {error && !data && <Empty title={error.message} />}
    {data && data.lines.length === 0 ? <Empty title="No line matches."><span class="q">A node keeps only its newest lines in memory. Older ones are in its log output.</span></Empty>
      : <div class="logbox" ref={box} onScroll={(e) => { const b = e.currentTarget; follows.current = b.scrollHeight - b.scrollTop - b.clientHeight < 40 }}><Lines of={data?.lines ?? []} now={Date.now()} members /></div>}
  </section>
}

export function Lines({ of, now, hit, members }: { of: LogLine[]; now: number; hit?: number; members?: boolean }) {
  return <div class="log mono" tabIndex={0}>{of.map((l) => <div class={l.level === 'ERROR' || (hit && l.level === 'WARN' && Math.abs(l.time - hit) < 50) ? 'hit' : ''}>
    {when(l.time, now, true)} <span class="lv">{l.level.padEnd(5)}</span> {members && <span class="lv">{nodeName(l.member)} </span>}{l.text.replace(/ member=\S+| stack=""/g, '')}</div>)}</div>
}
