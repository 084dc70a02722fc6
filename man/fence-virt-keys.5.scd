fence-virt-keys(5)

# NAME

fence-virt-keys - keys shared between guests and host

# SYNOPSIS

_/etc/fence-virt/keys/NAME.key_++
_/etc/fence-virt/keys/NAME.next.key_++
*fence-virtctl key* list|new|rotate [_NAME_]

# DESCRIPTION

Requests over a network are authenticated with a shared key. Use one key per guest cluster: any holder of a key can
impersonate all others, including the host.

Create a key on the host, and copy it to _/etc/cluster/fence_xvm.key_ (mode 0600) in each guest, with the command that is
printed. Omit _--fx2_ if a guest uses a legacy agent, that is, one from fence_virtd.

```
fence-virtctl key new web --fx2
```

Keys are named after their files: _web.key_ is _key:web_ in *fence-virt-groups*(5). A name has 1 to 63 bytes and no
whitespace. Up to 64 names are supported.

A key file must be a regular file owned by the user fence-virt, with mode 0600. To install an existing key, for example from
another host:

```
install -m 0600 -o fence-virt -g fence-virt web.key /etc/fence-virt/keys/
```

If a key file is invalid, *fenced-exec*(8) logs its name, and the last valid configuration stays in effect, see
*fence-virt.conf*(5).

fence_virtd's key on the host, _/etc/cluster/fence_xvm.key_, is also accepted, under the name _fence_xvm_. If no key exists,
*fence-virt-keygen.service* generates _default.key_, a raw key for legacy agents.

# FX2

fence_virtd's protocol, here called v1, authenticates the request but not the reply, so an on-path attacker can forge a
report that a machine is off. fence-virt's protocol FX2, specified in _docs/fx2.md_ in the source, authenticates both. The
key determines the protocol:

[[ *Key type*
:[ *Contents*
:[ *Protocol*
|  FX2-only key
:  the line _FENCE-FX2-KEY_, then at least 32 bytes in base64
:  FX2
|  raw key
:  any other 16 to 4096 bytes, used verbatim, including a trailing newline
:  FX2 with fence-virt's agent, v1 with legacy agents

*Only an FX2-only key guarantees authentic replies.* With a raw key, replies can be forged as long as any legacy agent or
host has the same key, so use one only until these are replaced. At startup, the executor logs which keys still allow v1.
_MinimumHash=fx2_ in *fence-virt.conf*(5) refuses v1 for all keys.

Do not create an FX2-only key from the bytes of a raw key: the executor rejects both. Identical files of the same type count
as one key, under the alphabetically first name.

A raw key should have 64 or 128 bytes. The executor warns about short keys, and about lengths that permit length extension
attacks on fence_virtd.

# KEY ROTATION

_NAME.next.key_ is a second key that also matches _key:NAME_. The two keys may differ in type, so rotation also migrates from
v1 to FX2 without interruption.

. On one host, run *fence-virtctl key rotate web*. The new key has the type of the old one, unless _--fx2_ is given.
. Copy it to the other hosts that the guests ask, and run *systemctl reload fence-virt-exec* there.
. Replace the key in one guest after another, and send a request from each, such as *fence_virt -o monitor*. The first command,
  repeated, shows which key each guest last used.
. On every host, run *fence-virtctl key rotate web --finish*. This renames _web.next.key_ to _web.key_, which revokes the old key.

_--finish_ refuses if this host's journal has no request with the new key, or if the latest request from some address was signed
with the old key. It looks back seven days from the start of the rotation, and cannot know of a guest that has not asked in that
time. _--force_ skips the check, for a host that no guest asks or a guest that no longer exists.

Credentials are rotated as described below. _amqp.key_ cannot be rotated without an interruption.

A request in progress keeps the key that it started with.

# CREDENTIALS

Every credential of the service whose name ends in _.key_ is also a key, see *systemd.exec*(5). This allows storing keys
encrypted for this machine or its TPM:

```
fence-virt-keygen --fx2 web.key
systemd-creds encrypt --name=web.key web.key /etc/fence-virt/web.cred
shred -u web.key            # after copying it to the guests
```

_/etc/systemd/system/fence-virt-exec.service.d/keys.conf_:

```
[Service]
LoadCredentialEncrypted=web.key:/etc/fence-virt/web.cred
LoadCredential=db.key:/root/keys/db.key
```

Then run:

```
systemctl daemon-reload
systemctl restart fence-virt-exec.service
```

systemd 252 reads credentials only at service start, so changes require a restart, not a reload. New requests wait meanwhile.
Requests in progress are reported as failed, never as successful, and Pacemaker retries them. To rotate a credential, add
_web.next.key_ and restart; later replace the first one and restart again.

If all keys are credentials, run *systemctl mask fence-virt-keygen.service*, which checks only for files and would generate a
key.

# IN THE GUEST

Unless *-k* is given, the agent, *fence_virt*(8), uses the first of these files that exists:

. _$CREDENTIALS_DIRECTORY/fence-virt.key_
. _/run/credentials/@system/fence-virt.key_
. _/etc/cluster/fence_xvm.key_, the traditional location

If that file is unreadable or invalid, the agent fails instead of falling back to a possibly weaker key. Only root can read
the first two.

The first is a credential of the service that runs the agent. For Pacemaker, create
_/etc/systemd/system/pacemaker.service.d/fence-virt.conf_:

```
[Service]
LoadCredential=fence-virt.key:/etc/fence-virt/agent.key
```

_LoadCredentialEncrypted=_ makes the file unusable on other machines. Encrypt it with *systemd-creds*(1):

```
systemd-creds encrypt --name=fence-virt.key web.key /etc/fence-virt/agent.key
```

The second is supplied by the hypervisor, and needs no change in the guest: systemd 252 or newer reads it from SMBIOS type 11
strings at boot. Add to the domain XML:

```
<os>
  ...
  <smbios mode='sysinfo'/>
</os>
<sysinfo type='smbios'>
  <oemStrings>
    <entry>io.systemd.credential.binary:fence-virt.key=BASE64</entry>
  </oemStrings>
</sysinfo>
```

Replace _BASE64_ with the output of *base64 -w 0 web.key*, even if the key file is already in base64. Then shut the guest
down and start it. The key is exposed to root in the guest and to any user who can read the XML on the host.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8), *fence-virt-keygen*(8), *fence-virt.conf*(5), *fence-virt-journal*(7), *fence-virt-groups*(5),
*fence_virt*(8), *fenced-exec*(8), *systemd-creds*(1)
