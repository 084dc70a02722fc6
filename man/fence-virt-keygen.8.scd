fence-virt-keygen(8)

# NAME

fence-virt-keygen - generate a shared fencing key

# SYNOPSIS

*fence-virt-keygen* [*--help*] [*--fx2*] _FILE_++
fence-virt-keygen.service

# DESCRIPTION

Writes a raw key of 64 random bytes to _FILE_, or with *--fx2* an FX2-only key of 48; see *fence-virt-keys*(5). The file
gets mode 0600 and the owner of its directory. An existing file is never replaced, since that would lock out the guests
that use it. For the keys of a host, use *fence-virtctl key new*, which also reloads the executor.

If no key exists, the service generates the raw key _/etc/fence-virt/keys/default.key_ before the executor starts.
It does not if a TCP or multicast listener has been imported from fence_virtd, whose guests have their key.

# EXIT STATUS

0 on success. Otherwise non-zero, and no file was created or changed.

# SEE ALSO

*fence-virt*(7), *fence-virtctl*(8)
