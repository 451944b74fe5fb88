// The latest changes of size with their reasons, and the load's phases, in the words of the terminal.
import type { RunEvent } from '../api';
import { clock } from '../format';
import { Section } from './section';

export function Events({ events }: { events: RunEvent[] }) {
  return (
    <Section id="events" title="Latest changes" hint="Newest first, with the time since the start.">
      <div class="card">
        <ol class="explanation events" data-testid="events" tabIndex={0} aria-label="Latest changes">
          {[...events].reverse().map((event) => (
            <li key={`${event.t_s} ${event.text}`}><span class="key">{clock(event.t_s)}</span><span>{event.text}</span></li>
          ))}
        </ol>
      </div>
    </Section>
  );
}
