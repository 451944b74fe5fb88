// The commands to offer, with the names and addresses that are really in use. Pure.
import type { State } from './api';
import { shellWord } from './shell';

export interface NextCommand {
  what: string;
  command: string;
}

export function commandsFor(state: State): NextCommand[] {
  const commands = [...kafkaCommands(state), ...(state.name_servers.length > 0 ? rocketmqCommands(state) : [])];
  return commands.length > 0 ? commands : [{ what: 'Validate a manifest', command: `${shellWord(state.command)} up --check -f FILE.yaml` }];
}

function kafkaCommands(state: State): NextCommand[] {
  const group = state.groups.find((g) => g.source === 'kafka');
  if (!group || !state.bootstrap_servers) return [];
  const options = `--bootstrap-server ${shellWord(state.bootstrap_servers)} --group ${shellWord(group.group)}`;
  return [
    { what: 'Read the lag as JSON', command: `${shellWord(state.command)} lag ${options} -o json` },
    { what: 'Check the cluster and the group for common problems', command: `${shellWord(state.command)} doctor ${options}` },
  ];
}

function rocketmqCommands(state: State): NextCommand[] {
  const servers = shellWord(state.name_servers.join(';'));
  const group = state.groups.find((g) => g.source === 'rocketmq');
  const topic = shellWord(group?.topic ?? state.topics[0]?.topic ?? 'orders');
  const gantry = shellWord(state.command);
  const send = `${gantry} send --namesrv ${servers} --topic ${topic} --count 1000`;
  const read: NextCommand[] = group
    ? [{ what: 'Read the backlog as a script would', command: `${gantry} lag --namesrv ${servers} --topic ${topic} --group ${shellWord(group.group)} -o json` }]
    : [];
  if (state.mode === 'embedded') {
    return [
      { what: 'Send 1,000 more messages and watch the replicas follow', command: send },
      ...read,
      { what: 'The same on the RocketMQ cluster that you already have; nothing is sent there unless you add --generate', command: `${gantry} up --namesrv YOUR-NAME-SERVER:9876 -f FILE.yaml` },
    ];
  }
  return [
    ...read,
    { what: 'Something looks wrong? Check connectivity to the cluster', command: `${gantry} doctor --namesrv ${servers}` },
    { what: 'On a test cluster only: send 1,000 test messages, which every group that reads the topic gets', command: send },
  ];
}
