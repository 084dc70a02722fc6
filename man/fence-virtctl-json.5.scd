fence-virtctl-json(5)

# NAME

fence-virtctl-json - machine-readable output of fence-virtctl

# SYNOPSIS

*fence-virtctl* _COMMAND_ --json++
_/usr/share/fence-virt/schema/\*.json_

# DESCRIPTION

With *--json*, *fence-virtctl*(8) prints one JSON object on one line. Progress and messages go to standard error. The exit
status is the same as without the option. A usage error prints no object. Each document has a JSON Schema (draft 2020-12)
with the name of its section below, such as _status.json_.

Every object has *schema*, which is 1. While it is 1, fields keep their names, types and meanings. Fields and IDs may be added,
so ignore those that you do not know. The wording of sentences may change.

Times are seconds since the epoch, or null if there is no record. In names, invalid UTF-8 becomes "?", and control characters may
too; identify a domain by its UUID. Names may contain quotes and markup, so escape them before use in HTML or a shell.

# DOCUMENTS

## error

Printed instead of any other document by a command that fails before it has a result. *error* has a *message*, and an *id*:
*permission-denied*, *executor-unavailable* or *failed*. status and doctor report a dead executor as a problem instead.

## status

*ready*, *summary*
	Whether every member can be fenced and no problem is a failure; and the first line of the text.

*host*, *backend*, *transports*
	This host's name; its backend, or null if unknown; and its active transports.

*problems*
	See PROBLEMS.

*hosts*
	All hosts, each with *name*, *state* (_up_, _unresponsive_, _down_ or _maintenance_), and *local*, which is true for this one.
	*if_lost* is _needs-person_, _read-power_, _power-off_ or _pacemaker_, as under *status* in *fence-virtctl*(8); null
	without peers, or if unknown. *if_lost_reason* is the cause of the first two. *power_devices* are those that this
	host has for that one, each with *agent*, *may_power_off*, *state* (_unchecked_, _working_, _failing_ or _disabled_), and
	the *reason* for the last two.

*groups*
	Each has a *name*, which is empty for _Default=allow_, and *members*.

A member has these fields:

*name*, *uuid*, *node*, *host*
	The domain, its node in the guests' cluster, and its host. The last three are null if unknown.

*state*
	_on_, _off_, _unknown_, or _absent_ if there is no such domain.

*fenceable*
	An off request would succeed now.

*fenceable_if_crashed*, *fenceable_if_host_dies*
	It would also succeed after the domain has stopped by itself; and, without an operator, after its host has failed. Null if
	unknown or not applicable.

*reason*
	Why the first of these three is not true.

*last_asked*, *last_fenced*, *last_proven*
	The times of its last request, its last fence, and its last _test --real_, as recorded on this host.

## host, host-change

The list has *hosts* as in status, and *gate*: _open_, _closed_, or null without a start gate. A change of state prints
*message*.

## host-power

Setting up or removing a device prints *changed*, *changes* and *warnings*, as add does. A check prints *changed*, which is false,
and *message*, with a line for each device; or an error if one does not work.

## doctor, test

*ok* is true if none of the *checks* is a failure; see PROBLEMS. test adds *group*.

## explain

*allowed*, *group*, *reason*
	The decision; the deciding group, or null; and the reason.

*target*, *target_uuid*
	The domain, or null if it was not looked up or not found. An allowed request for a domain that is not found would fail.

*rules*
	The lines that bear on the decision, each with *subject* (the part of the request), *file*, *line* and *text*.

*files_in_force*
	False if the files differ from the configuration that decided.

## history

*records* has the requests, the newest first. *truncated* is true if the limit cut off older ones. A record has *time*, at which
it ended, and these fields of *fence-virt-journal*(7):

- *id*, *transport*, *action*, *decision*, *result*, *reason*, *requester*, *target*: empty if missing
- *requester_uuid*, *key*, *target_uuid*, *proof*, *duration_usec*: null if missing

*host_power* has the steps in powering hosts off and on, each with *time*, *host*, *agent*, *action*, *result* and *reason*. Its
*id*, *requester* and *target* are those of the request that caused it, or null for the operator's test.

## check

*valid*, and *messages* with the errors and warnings.

## add, remove, key-change

*changed* tells whether something was changed, or with _--dry-run_ would be. *changes* and *warnings* are sentences.

add also has *pending*, the domains whose channel is not active yet, and *next*, with the commands that create the fence device:
*pcs* and *crm*. With several hosts, *pcs_property* and *crm_property* there keep Pacemaker from giving up. key new and key rotate have *path*, the new key's file, except with _--finish_.

## connect

*changed* is as above, and *corosync_conf* is the file that was written, or null.

Each of *hosts* has *name*, *changed*, *changes*, *warnings*, the *commands* that were run, and *result*: _done_, _failed_ or
_unfinished_. With _--all-hosts_, add, remove and key-change have such *hosts* too, with *pending* in place of *commands*; *changed*
then covers all hosts, and the other fields this one. An error document has *hosts* and *changed* once the hosts are known.

## key-list

Each of *keys* has *name*, *type* (_fx2_, _raw_, _credential_ or _invalid_), *path* (null for a credential), *rotating*, and the
*groups* that name it.

## metrics

Each of *metrics* has *name*, *labels* and *value*; see *fence-virt-metrics*(8).

# PROBLEMS

*id*, *subject*
	The kind of problem, see below; and the domain, group, host, unit or file concerned, or an empty string.

*severity*
	_fail_, _warn_, or _ok_ for a check that passed. It may differ between problems of one kind.

*summary*, *cause*, *cure*
	Text. The last two may be empty.

*commands*
	Lines for *bash*(1) that repair the problem, to be run on this host in this order. Empty if the cure needs a decision,
	stops a guest, or belongs on another machine. Read *cure* first.

## Reported by status, doctor and test

[[ *ID*
:[ *Meaning*
|  *executor-not-running*, *executor-not-answering*
:  the executor is stopped or hangs, or the system bus does
|  *no-listener*
:  no socket for guests is active
|  *configuration-rejected*, *configuration-outdated*
:  the last reload failed; files have changed since
|  *no-groups*, *no-domains*, *no-keys*
:  there is none
|  *key-missing*, *never-unmatched*
:  an entry of Sources= or Never= matches nothing
|  *no-requester*
:  no requester of a group can reach a listener
|  *backend-unreachable*, *backend-timeout*
:  libvirt, the engine or the agent fails, or is slow
|  *backend-read-only*
:  it can look domains up, but not stop them
|  *member-absent*, *member-ambiguous*
:  no domain has this name, or several do
|  *member-denied*, *member-denied-by-peer*
:  this host, or the member's, does not allow off
|  *member-labels*, *labels-invalid*
:  the labels of a member, or of another domain, are invalid or unknown
|  *member-state-unknown*, *member-unreachable*
:  the backend or a host cannot tell whether it runs
|  *member-migrating*
:  it may run on the other host of a migration
|  *member-ungated*
:  a host that is down has not declared it
|  *shared-storage*
:  once stopped, a member cannot be confirmed off
|  *peer-unreachable*, *peer-down*
:  a host does not answer, or counts as down
|  *peer-warning*
:  its failure may need a manual confirmation
|  *loss-needs-person*
:  the loss of these hosts would need a manual confirmation
|  *power-device-failing*
:  a power device fails its check
|  *power-device-disabled*
:  it reported "off" for a running host; a failure in doctor
|  *groups-differ*
:  a host has other groups
|  *hook-inactive*
:  libvirt does not run the hook; on a single host, only doctor reports it
|  *gate-closed*, *states-not-saved*
:  the start gate is closed; host states cannot be stored

## Reported by doctor and test

[[ *ID*
:[ *Meaning*
|  *configuration-invalid*, *configuration-warning*
:  a reload would fail, or warn
|  *file-unreadable*, *key-unreadable*
:  the executor may not read a file
|  *key-exposed*, *password-exposed*
:  other users may read it
|  *group-file-ignored*
:  its name does not end in .conf
|  *unit-unavailable*
:  a unit is masked, failed or stopped
|  *socket-stopped*, *socket-not-enabled*
:  a transport is off now, or will be after a reboot
|  *fence-virtd-running*
:  the old daemon still runs
|  *tpm-not-persistent*
:  a fence would delete the TPM state of a transient member
|  *channel-missing*, *channel-invalid*
:  a member has no channel, or a faulty one
|  *channel-not-live*, *channel-not-persistent*
:  only its definition has one, or only its instance
|  *channel-disconnected*
:  QEMU is not connected to a listener
|  *firewall-blocks*
:  firewalld or iptables seems to block a port
|  *multicast-interface*, *multicast-no-address*
:  a bridge of guests is not served, or has no address
|  *multicast-snooping*
:  it snoops IGMP without being a querier
|  *corosync-stopped*, *corosync-not-enabled*
:  corosync is off now, or will be after a reboot
|  *peers-not-connected*
:  the socket for other hosts is not enabled
|  *power-host-unknown*
:  power.conf has a device for a name that is no other host
|  *power-not-checked*
:  doctor's check of a host's power devices did not end
|  *restart-needed*
:  the broker's settings have changed since they were read
|  *request-denied*, *request-refused*
:  the last such request, within an hour, has not succeeded since
|  *never-heard*, *never-proven*
:  a member has never asked; a group has never fenced

Checks that passed have the IDs *configuration*, *libvirt*, *socket*, *peers*, *power-device*, *host-loss*, *channels*,
*fenceable* and *proven*.

## Reported by test

[[ *ID*
:[ *Meaning*
|  *not-fenceable*
:  a member cannot be fenced
|  *no-target*, *not-confirmed*
:  the real test did not start
|  *not-asked*, *wrong-target*
:  the cluster did not ask in time, or for another domain
|  *fence-failed*, *fence-not-observed*
:  the request failed, or proves nothing
|  *fence-proven*
:  the cluster has fenced the member
|  *not-returned*, *proof-not-saved*
:  warnings that may accompany it

# EXAMPLE

List the members that cannot be fenced:

```
fence-virtctl --json | jq -r '.groups[].members[] | select(.fenceable | not) | .name'
```

# SEE ALSO

*fence-virtctl*(8), *fence-virt-journal*(7), *org.fencevirt1*(5)
