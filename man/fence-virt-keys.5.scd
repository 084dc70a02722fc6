fence-virt-keys(5)

# NAME

fence-virt-keys - keys shared between guests and host

# SYNOPSIS

_/etc/fence-virt/keys/NAME.key_++
_/etc/fence-virt/keys/NAME.next.key_

# DESCRIPTION

Requests over a network are authenticated with a shared key, which *fence-virtctl key new* creates. Use one key per guest
cluster: any holder of a key can impersonate all others, including the host. For the key file of a guest, see KEY in
*fence_virt*(8).

_web.key_ is _key:web_ in *fence-virt-groups*(5); a name has no whitespace. fence_virtd's _/etc/cluster/fence_xvm.key_ is
also accepted, under the name _fence_xvm_. The executor reads that file only when it starts, and the status fails if it has
been replaced since. If it has been deleted, the status warns, and fails once an imported listener is left without a key of
the guests. Identical files count as one key, under the alphabetically first name.

A key must be a regular file of the user fence-virt, with mode 0600, or a link of root to such a file.
While one is invalid, a reload fails, and the last valid
configuration stays in effect. An invalid _fence_xvm.key_ that no guest depends on is ignored, with a warning. To install an existing key:

```
install -m 0600 -o fence-virt -g fence-virt web.key /etc/fence-virt/keys/
```

Connected hosts compare the keys that their groups name. The status warns of one that differs on a peer, is missing there, or
is at another step of its rotation.

# KEY TYPES

fence_virtd's protocol, _v1_, does not authenticate the reply, so an on-path attacker can forge a report that a machine is
off. fence-virt's protocol, _FX2_, does. The key determines which is used:

*FX2-only key*
	The line _FENCE-FX2-KEY_, then at least 32 bytes in base64. *Only this type guarantees authentic replies.* The legacy
	agents, those of fence_virtd, cannot use it. Do not make one from the bytes of a raw key: the executor rejects both.

*Raw key*
	Any other file that is not empty. Its first 4096 bytes are used verbatim, including a trailing newline.
	fence-virt's programs use FX2 with it, and
	legacy ones v1. Replies can be forged while any legacy agent or host has the key, so use it only until these are
	replaced. At startup, the executor logs which keys still allow v1.

	A raw key should have 64 or 128 bytes. The executor warns about short keys, and about lengths that permit length
	extension attacks on fence_virtd. _amqp.key_ needs at least 16 bytes.

# KEY ROTATION

*fence-virtctl key rotate* creates _NAME.next.key_, a second key that also matches _key:NAME_. The guests can then change one
at a time, also from a raw key to an FX2-only one. Each must send a request with the new key, over TCP with
*fence_virt -o monitor -T* _HOST_. *--finish* then replaces the old key.

*--finish* refuses unless this host's journal has a request with the new key from every guest, and none whose latest request
had the old key. It looks back seven days from the start of the rotation.

It expects a request from each domain that the key can fence, running or not, and from each single address in _Sources=_. If the
host cannot tell which domain has asked, it expects requests from as many different addresses of one family as there are domains. If
the host cannot list the guests, only *--force* finishes the rotation. That happens with labels or _Default=allow_, when there are
domains on other hosts. With *--all-hosts*, each host checks its own journal. A peer that has no listener for keys expects no request.

A request in progress keeps the key that it started with. To change _amqp.key_, replace it and reload on one host after the
other, as with corosync's key in *fenced-cluster*(8).

# CREDENTIALS

Every credential of _fence-virt-exec.service_ whose name ends in _.key_ is also a key. This allows storing keys encrypted
for this machine or its TPM:

```
fence-virt-keygen --fx2 web.key
systemd-creds encrypt --name=web.key web.key /etc/fence-virt/web.cred
shred -u web.key            # after copying it to the guests
systemctl edit fence-virt-exec.service
    [Service]
    LoadCredentialEncrypted=web.key:/etc/fence-virt/web.cred
systemctl restart fence-virt-exec.service
```

systemd 252 reads credentials only at service start, so a change needs a restart, not a reload. To rotate a credential, add
_web.next.key_ and restart; later replace the first one and restart again.

If all keys are credentials, mask _fence-virt-keygen.service_, which would generate a key file.

# SEE ALSO

*fence-virt*(7), *fence_virt*(8), *fence-virtctl*(8), *fence-virt-keygen*(8), *fence-virt-security*(7), *systemd-creds*(1)
