---
# SPDX-License-Identifier: LGPL-2.1-or-later
galaxy_info:
  role_name: fence_virt
  namespace: fence_virt
  author: fence-virt maintainers
  description: Sets up fencing of virtual machines on libvirt hosts and in their guests
  license: LGPL-2.1-or-later
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
