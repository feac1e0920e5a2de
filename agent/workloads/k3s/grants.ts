/** The objects of Kubernetes behind a token: who it names, and what that one may do. Pure. */
import { LABELS } from './config.ts';

export interface Grant {
  /** The service account that the token names. Deleting it ends all its tokens. */
  readonly holder: { readonly name: string; readonly namespace: string };
  /** To be created first, each in its collection. */
  readonly objects: readonly (readonly [collection: string, object: object])[];
  /** How long the token is valid. */
  readonly seconds: number;
}

const RBAC = 'rbac.authorization.k8s.io';
/** Of the service account and the namespace of a person; its value is the id of their account. */
export const ACCOUNT_LABEL = `${LABELS}account`;
export const USER_DAYS = 90;

const ADMIN = { name: 'clusteros-admin', namespace: 'kube-system' };
/** Those of all grants. */
export const SERVICE_ACCOUNTS = `/api/v1/namespaces/${ADMIN.namespace}/serviceaccounts`;

/** Full rights for an hour: for root on a node that is no server. */
export const ADMIN_GRANT: Grant = {
  holder: ADMIN,
  seconds: 3_600,
  objects: [
    serviceAccount(ADMIN),
    [`/apis/${RBAC}/v1/clusterrolebindings`, binding('ClusterRoleBinding', 'cluster-admin', ADMIN)],
  ],
};

const ADMISSION = 'admissionregistration.k8s.io/v1';
const POLICY = { apiVersion: ADMISSION, metadata: { name: 'clusteros-account-services' } };

/** Other kinds of services take addresses and ports of the nodes. */
const INNER_SERVICES_ONLY: Grant['objects'] = [
  [
    `/apis/${ADMISSION}/validatingadmissionpolicies`,
    {
      ...POLICY,
      kind: 'ValidatingAdmissionPolicy',
      spec: {
        matchConstraints: {
          namespaceSelector: { matchExpressions: [{ key: ACCOUNT_LABEL, operator: 'Exists' }] },
          resourceRules: [
            {
              apiGroups: [''],
              apiVersions: ['v1'],
              operations: ['CREATE', 'UPDATE'],
              resources: ['services'],
            },
          ],
        },
        validations: [
          {
            expression: "object.spec.type == 'ClusterIP' && !has(object.spec.externalIPs)",
            message: 'an account may have only services of the type ClusterIP, without externalIPs',
          },
        ],
      },
    },
  ],
  [
    `/apis/${ADMISSION}/validatingadmissionpolicybindings`,
    {
      ...POLICY,
      kind: 'ValidatingAdmissionPolicyBinding',
      spec: { policyName: POLICY.metadata.name, validationActions: ['Deny'] },
    },
  ],
];

/**
 * The role `edit` in a namespace of their own, whose pods get no privileges or volumes of a node ("Pod Security Standards",
 * restricted). The id is part of its name, so that a later account with the same name does not inherit it.
 */
export function userGrant({
  name,
  id,
}: {
  readonly name: string;
  readonly id: number;
}): Grant & { readonly namespace: string } {
  const namespace = `${name.replace(/[^a-z0-9]+/g, '-').replace(/^-/, '')}-${id}`;
  // Outside their namespace, where they could remove its label, or create tokens that last longer.
  const holder = { name: `user-${namespace}`, namespace: ADMIN.namespace };
  const metadata = {
    name: namespace,
    labels: { 'pod-security.kubernetes.io/enforce': 'restricted', [ACCOUNT_LABEL]: String(id) },
  };
  return {
    namespace,
    holder,
    seconds: USER_DAYS * 86_400,
    objects: [
      ...INNER_SERVICES_ONLY,
      ['/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata }],
      serviceAccount(holder, { [ACCOUNT_LABEL]: String(id) }),
      [`/apis/${RBAC}/v1/namespaces/${namespace}/rolebindings`, binding('RoleBinding', 'edit', holder)],
    ],
  };
}

/** Its name is also that of the namespace of the notebooks. */
export const HUB = { name: 'clusteros-notebooks', namespace: ADMIN.namespace };

/**
 * For JupyterHub: pods in one namespace, which are not root, and get nothing of a node but the home directories and the
 * helper that creates them. See image-layers/jupyterhub/files/usr/lib/clusteros/notebooks/clusteros_pods.py.
 */
export const HUB_GRANT: Grant = {
  holder: HUB,
  seconds: ADMIN_GRANT.seconds,
  objects: [
    [
      '/api/v1/namespaces',
      { metadata: { name: HUB.name, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
    ],
    serviceAccount(HUB),
    [
      `/apis/${RBAC}/v1/clusterroles`,
      {
        metadata: { name: HUB.name },
        rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['create', 'get', 'delete'] }],
      },
    ],
    [`/apis/${RBAC}/v1/namespaces/${HUB.name}/rolebindings`, binding('RoleBinding', HUB.name, HUB)],
    ...hubVolume('homes', { path: '/home', type: 'Directory' }),
    ...hubVolume('helper', { path: '/run/clusteros-notebooks.sock', type: 'Socket' }),
  ],
};

/** Volume and claim name each other, so that no other namespace can take it. The size is required, and means nothing. */
function hubVolume(name: string, hostPath: object): Grant['objects'] {
  const [volumeName, size] = [`${HUB.name}-${name}`, { storage: '1Gi' }];
  const both = { accessModes: ['ReadWriteMany'], storageClassName: '' };
  const claimRef = { namespace: HUB.name, name };
  return [
    [
      '/api/v1/persistentvolumes',
      { metadata: { name: volumeName }, spec: { ...both, capacity: size, hostPath, claimRef } },
    ],
    [
      `/api/v1/namespaces/${HUB.name}/persistentvolumeclaims`,
      { metadata: { name }, spec: { ...both, volumeName, resources: { requests: size } } },
    ],
  ];
}

function serviceAccount(holder: Grant['holder'], labels = {}): Grant['objects'][number] {
  return [SERVICE_ACCOUNTS, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { ...holder, labels } }];
}

function binding(kind: string, role: string, holder: Grant['holder']): object {
  return {
    apiVersion: `${RBAC}/v1`,
    kind,
    metadata: { name: holder.name },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', ...holder }],
  };
}
