// Conditions that prevent failover, or soon will, with the steps to fix them.
import type { JSX } from 'preact';
import type { Alert } from '../api';

export function Alerts({ alerts }: { alerts: Alert[] }): JSX.Element {
  return (
    <ul class="failover-alerts" aria-label="Alerts" data-testid="alerts">
      {alerts.map((alert) => (
        <li key={alert.message} class="card">
          <p class={alert.critical ? 'wrong-text' : ''}><strong>{alert.message}</strong></p>
          {/* The server puts commands between backticks. */}
          <p>{alert.advice.split(/`([^`]*)`/).map((part, i) => (i % 2 === 1 ? <code key={part}>{part}</code> : part))}</p>
        </li>
      ))}
    </ul>
  );
}
