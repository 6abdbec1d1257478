import type { Diagnosis, Event, Failure, Finding, LogLine } from './api'
import { useLive } from './api'
import { nodeName, plural, span, unqualified, when } from './format'
import { Lines } from './logs'
import { Answer, Empty, Mark } from './parts'
import { choose, jobPage, route } from './route'

export function Failures({ d }: { d: Diagnosis }) {
  const all = d.job.failures ?? []
  const events = useLive<{ events: Event[] }>(`weir/v1/jobs/${encodeURIComponent(d.job.id)}/history/events`, 3000).data?.events ?? []
  if (all.length === 0) return <><Answer of={{ kind: 'none', subject: '', text: d.job.state === 'FAILED' ? `The job has failed: ${d.job.reason}`
    : d.job.restarts > 0 ? `The job had ${plural(d.job.restarts, 'restart')} under an earlier leader. The logs of the other nodes have the causes.` : 'This job has not failed.' }}>
    {d.job.restarts > 0 && <a class="btn" href={jobPage(d.job.id, 'logs', { level: 'WARN' })}>Open the logs</a>}</Answer>
    <Empty title="No failure to show."><span class="q">To test recovery, <a href={jobPage(d.job.id, 'actors')}>make one of its actors fail</a>.</span></Empty></>
  const picked = all.find((f) => String(f.time) === route.value.query.get('at')) ?? all[0]
  return <>
    <Answer of={answer(d, all, events)} />
    <div class="cols list">
      <nav class="pickl" aria-label="Failures">{all.map((f) => <a href={jobPage(d.job.id, 'failures', { at: String(f.time) })} aria-current={f === picked ? 'true' : undefined}
        onClick={(e) => { e.preventDefault(); choose('at', String(f.time)) }}>
        <b class="clamp"><Mark kind="fail" /> {brief(f.cause)}</b><span class="q">{when(f.time, d.now)}{f.task && ', ' + f.task}</span><span class="q">{down(f, events)}</span></a>)}</nav>
      <One f={picked} d={d} events={events} />
    </div>
  </>
}

/** A cause in few words. A node that dies is mostly noticed first by a channel that breaks. */
function brief(cause: string): string {
  const peer = /data connection (?:from|to) (\S+) at /.exec(cause)
  return peer ? `the connection to ${nodeName(peer[1])} was lost` : unqualified(cause).replace(/\.$/, '')
}

function recovered(f: Failure, events: Event[]): Event | undefined {
  return events.find((e) => e.time >= f.time && e.kind === 'region-running')
}

function down(f: Failure, events: Event[]): string {
  const r = recovered(f, events)
  return r ? `down for ${span(r.time - f.time)}` : ''
}

function answer(d: Diagnosis, all: Failure[], events: Event[]): Finding {
  const causes = new Set(all.map((f) => brief(f.cause))).size
  const last = all[0]
  const r = recovered(last, events)
  return {
    kind: 'fail', subject: '', text: `${plural(all.length, 'failure')}${all.length > 1 ? (causes === 1 ? ', all with one cause' : `, with ${causes} causes`) : ''}: ${brief(last.cause)}.`,
    more: d.job.state === 'FAILED' ? 'The job has failed and will not be restarted.' : r ? `The job recovered ${span(r.time - last.time)} after the last one.` : d.job.state === 'RUNNING' ? 'The job is running again.' : d.job.ended ? '' : 'The job is being restored.',
  }
}

function One({ f, d, events }: { f: Failure; d: Diagnosis; events: Event[] }) {
  const log = useLive<{ lines: LogLine[] }>(`weir/v1/logs?job=${encodeURIComponent(d.job.id)}&from=${f.time - 15_000}&to=${f.time + 15_000}&limit=1000`, 5000).data?.lines ?? []
  const end = recovered(f, events)
  const went = events.filter((e) => e.time >= f.time && e.time <= (end?.time ?? f.time + 60_000) && !e.kind.startsWith('checkpoint'))
  return <div>
    <section><div class="h"><h2 class="wrapany">{unqualified(f.cause)}</h2></div>
      <dl class="kv"><dt>Where</dt><dd>{f.task ? unqualified(f.task) : 'not in a subtask'}{f.taskmanager && `, on ${f.taskmanager}`}</dd><dt>When</dt><dd>{when(f.time, d.now, true)}, in attempt {f.attempt % 2 ** 32}</dd></dl></section>
    <section><div class="h"><h2>Recovery</h2></div>
      <ol class="went">{went.map((e, i) => <li><time>{when(e.time, d.now, true)}</time><span class="d">{i > 0 && '+ ' + span(e.time - went[i - 1].time)}</span><span class="wrapany">{e.kind === 'region-failed' && <Mark kind="fail" />} {e.text.split('\n')[0].replace(': ' + f.cause, '')}</span></li>)}</ol></section>
    {f.stack && <section><div class="h"><h2>Stack</h2></div><pre class="log mono">{f.stack}</pre></section>}
    <section><div class="h"><h2>Log around the failure</h2><div class="end"><a class="btn" href={jobPage(d.job.id, 'logs')}>Open in Logs</a></div></div><Lines of={log.slice(Math.max(0, log.findIndex((l) => l.time >= f.time) - 4)).slice(0, 12)} now={d.now} hit={f.time} members /></section>
  </div>
}
