import type { Finding, Health, Kind } from './api'
import { span, stateText, unqualified } from './format'
import { Mark } from './parts'

const kinds: Record<string, Kind> = { degraded: 'limit', stalled: 'fail', failed: 'fail' }

export const kindOf = (h?: Health) => kinds[h?.status ?? ''] ?? 'none'
export const lagTitle = 'The age of the oldest input that readers cannot see yet'
export const lagText = (h?: Health) => (!h || h.lag < 0 ? '' : h.lag === 0 ? 'none' : span(h.lag))

/** The node's judgement of a job or a table, with its first cause. Without a cause, it shows the finding in otherwise. */
export function Status({ of, otherwise }: { of: Health; otherwise?: Finding }) {
  const [kind, cause] = [kindOf(of), of.causes?.[0] ?? otherwise]
  return <span class="mark"><Mark kind={kind} /><span>
    {kind === 'none' ? stateText(of.status) : <b class={kind + '-t'}>{stateText(of.status)}</b>}
    {cause && <span class="sub clamp wrapany">{unqualified(`${cause.subject} ${cause.text}`)}</span>}</span></span>
}
