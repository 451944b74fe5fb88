// A delay target's status in words, for the dashboards of `gantry up` and the scaler. Pure.
import type { Delay } from './api';

/** What needs attention: the miss with its cause, and the warning about members. */
export function delayProblems(delay: Delay): string[] {
  return [delay.missed ? delay.summary : '', delay.warning].filter((text) => text !== '');
}
