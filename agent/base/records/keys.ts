/** Where the cluster's state stands in etcd. */
export const PREFIX = '/clusteros/v1/';
/** Records of replicated states. Not below the prefix, which every agent copies: they change several times a second. */
export const STATES = '/clusteros/replica/v1/';
/** The cluster's settings. Not below the prefix either: they can exceed the size of a value there. */
const SETTINGS = '/clusteros/settings/v1/';
/** Acknowledgements of a key rotation. Below the prefix, each node's would be sent to every node. */
export const QUIET_ACKS = '/clusteros/acks/v1/';

export const KEYS = {
  node: (id: string) => `${PREFIX}nodes/${id}`,
  address: (ip: string) => `${PREFIX}addresses/${ip}`,
  name: (name: string) => `${PREFIX}names/${name}`,
  role: (role: string) => `${PREFIX}roles/${role}`,
  /** What the holder reports of the role's work. */
  report: (role: string) => `${PREFIX}reports/${role}`,
  /** Where an operator wants the role. */
  move: (role: string) => `${PREFIX}moves/${role}`,
  /** What all nodes must know of a workload. */
  kept: (workload: string) => `${PREFIX}kept/${workload}`,
  token: (id: string) => `${PREFIX}tokens/${id}`,
  /** Bound to a lease: the token is good as long as it is there. */
  tokenLife: (id: string) => `${PREFIX}token-lives/${id}`,
  tokenUse: (id: string, node: string) => `${PREFIX}token-uses/${id}/${node}`,
  evicted: (id: string) => `${PREFIX}evicted/${id}`,
  admission: `${PREFIX}admission/state`,
  /** The cluster key must be replaced, for the nodes that registered before this key was created. */
  lockOut: `${PREFIX}admission/lock-out`,
  /** The core secret behind a new cluster key, sealed for a member of etcd. */
  sealedSecret: (fingerprint: string, id: string) => `${PREFIX}core-sealed/${fingerprint}/${id}`,
  rotation: `${PREFIX}rotation`,
  /** Where older agents write and read acknowledgements. */
  rotationAck: (id: string) => `${PREFIX}rotation-acks/${id}`,
  quietAck: (id: string) => `${QUIET_ACKS}${id}`,
  /** Bound to a lease: a machine with an old seed asks to join. */
  waiting: (id: string) => `${PREFIX}waiting/${id}`,
  /** The step that the cluster agreed on. */
  agreedTimers: `${PREFIX}timers/agreed`,
  /** Node id of the voter that may restart its etcd for it. */
  timersTurn: `${PREFIX}timers/turn`,
  /** What a node needs and runs. */
  timersOf: (id: string) => `${PREFIX}timers/nodes/${id}`,
  /** An eviction was taken over into this cluster from the one that it was recovered from. */
  carried: (id: string) => `${PREFIX}carried/${id}`,
  /** What an operator changed of a node's labels. */
  labels: (id: string) => `${PREFIX}labels/${id}`,
  /** Written by the agent beside the Raft leader when it begins to lead, and with each change of etcd's members. */
  membersChanged: `${PREFIX}members/changed`,
  leaving: (id: string) => `${PREFIX}leaving/${id}`,
  /** Bound to a lease: whether a transaction of an operator's command was applied. */
  receipt: (id: string) => `${PREFIX}receipts/${id}`,
  account: (name: string) => `${PREFIX}accounts/${name}`,
  /** The settings named this account, and it was created or there already: it is never created again. */
  firstAccount: (name: string) => `${PREFIX}first/${name}`,
  /** A group that is no account's own. */
  group: (name: string) => `${PREFIX}groups/${name}`,
  /** The id that the next account or group gets: no id is given twice. */
  nextAccountId: `${PREFIX}ids/accounts`,
  /** An operator chose this id, so no account or group gets it automatically. */
  chosenId: (id: number) => `${PREFIX}ids/chosen/${id}`,
  /** Written with each change of an account or a group. */
  accountsChanged: `${PREFIX}ids/changed`,
  settings: `${SETTINGS}state`,
  settingsRevision: (number: number) => `${SETTINGS}history/${number}`,
  /** Written with each change of the settings. It starts with the id of the current revision. */
  settingsStamp: `${PREFIX}settings/stamp`,
} as const;
