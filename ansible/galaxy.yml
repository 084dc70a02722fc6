---
# SPDX-License-Identifier: LGPL-2.1-or-later
namespace: fence_virt
name: fencing
version: 0.9.0 # noqa: galaxy[version-incorrect]
readme: README.md
authors: [fence-virt maintainers]
description: Sets up fencing of virtual machines on libvirt hosts and in their guests
license: [LGPL-2.1-or-later]
repository: https://fence-virt.org
tags: [linux, infrastructure, cluster, libvirt]
