// The controllers of the group, as this one knows them.
import type { Controller } from '../api';
import { roleOf } from '../words';

export function Members({ controller: c }: { controller: Controller }) {
  return (
    <ul class="members" aria-label="Controllers" data-testid="members">
      {c.members.map((member) => {
        const role = roleOf(c, member);
        return (
          <li key={member.id} class={role === 'leader' ? 'leads' : ''} title={member.voter ? '' : 'Receives the log and answers reads, but has no vote'}>
            <strong>{member.name}</strong>
            <span class={`badge ${role === 'leader' ? 'tone-busy' : ''}`}>{role}</span>
            {member.alive === false && (
              <span class="badge tone-error" title="No response to the leader for at least a second. Check with: gantry controller members">unreachable</span>
            )}
            {c.leader === null && member.name !== c.name && (
              <span class="badge tone-unknown" title="Only a leader knows which controllers respond. Check each with: gantry controller status">may be down</span>
            )}
            <span class="muted">{member.address}{member.name === c.name ? ' (this node)' : ''}</span>
          </li>
        );
      })}
    </ul>
  );
}
