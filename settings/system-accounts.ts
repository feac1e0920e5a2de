/** The users and groups that an image has before its first boot, on any base and with any layer. Pure. */
import { SERVICE_USERS } from './service-users.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

const USERS = words(`
  root daemon bin sys sync games man lp mail news uucp proxy www-data backup list irc nobody
  _apt _chrony _rpc _serf dhcpcd etcd haproxy messagebus munge mysql nvpd nvidia-persistenced polkitd prometheus
  slurm sshd statd syslog tss uuidd`);

/** Besides those that are named after a user. */
const GROUPS = words(`
  adm tty disk kmem dialout fax voice cdrom floppy tape sudo audio dip operator src shadow utmp video sasl plugdev
  staff users nogroup input sgx clock kvm render _ssh`);

/** Of cloud images, which the Packer engine starts from, and of packages that definitions often add. */
const POSSIBLE_GROUPS = words('admin crontab docker libvirt lxd netdev rdma ssl-cert');

/** Whether a program has an account of this name. */
export function isSystemUser(name: string): boolean {
  return USERS.includes(name) || name.startsWith('systemd-') || Object.hasOwn(SERVICE_USERS, name);
}

/** Whether images have a group, but no user, of this name. */
export function isSystemGroup(name: string): boolean {
  return GROUPS.includes(name);
}

/** Whether useradd(8) may find that the group which it would create for this user exists, and then fail. */
export function mayBeGroup(name: string): boolean {
  return isSystemGroup(name) || POSSIBLE_GROUPS.includes(name);
}
