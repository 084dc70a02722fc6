# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2016
# The life of the packages under AppArmor, on the release $release, beside running domains. A Linux guest fences its peer through its
# channel and over vhost-vsock.
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

vm_up "${release:?}" security=apparmor
check_fails "a denial is provoked" 1 'Permission denied' vm 'echo "profile fence-control { /** rmix, audit deny /etc/hostname r, }" |
        apparmor_parser -r && aa-exec -p fence-control cat /etc/hostname'
check "domains start" vm 'modprobe vhost_vsock && start web2 "$(channel bind)" &&
        guest_start "$(channel shared)<vsock model=\"virtio\"><cid auto=\"yes\"/></vsock>"'
check_match "libvirtd is confined" '^libvirtd \(enforce\)' "$(vm 'label $(pidof libvirtd)')"
check_match "QEMU is confined" '^libvirt-.* \(enforce\)' "$(vm 'label $(pid web1)')"
running=$(vm domains)
# The emulated guests would leave no processor time for dpkg.
vm 'systemctl set-property --runtime machine.slice CPUWeight=1'

check "the packages install" vm 'dpkg -i /mnt/old/{agent,host}.deb'
unharmed installed
check "the listeners start" vm_configure
check "the packages are upgraded" vm 'dpkg -i /mnt/new/{agent,host}.deb'
unharmed upgraded

check "a channel on which QEMU listens is served" vm 'retry 20 is_connected web2'
check "a per-domain socket is served" vm 'start web3 "$(channel own web3)" && retry 20 is_connected web3'
check "TCP is disabled, and a domain starts without channel and vsock" vm 'systemctl -q disable --now fence-virt-listen@tcp.socket &&
        systemctl stop fence-virt-listen@tcp.service && start web5 &&
        printf "[Group]\nMembers=web1 web5\nSources=key:default\n" >/etc/fence-virt/groups.d/mute.conf && systemctl reload fence-virt-exec'
check_match "the status says that this domain cannot ask" 'web5 .* without a <vsock> device' "$(vm 'fence-virtctl status --timeout=60')"
check "the guest fences a peer through its channel" vm 'retry 20 is_connected web1 && ends web3 guest "fence_virt -t 300 -o off -n web3"'
check "the hook has recorded the stop" vm 'test -e /run/fence-virt-hook/ended/$(uuid web3)'
check "the guest fences a peer over vsock" vm 'ends web2 guest "insmod /vsock.ko && fence_virt -S 2 -t 300 -o off -n web2"'
check_match "the host knows who asked, and how" '0001 vsock|vsock .*0001$' "$(last_fence web2)"

running=$(vm domains)
check "the packages are purged" vm 'dpkg -P fence-virt-{agent,host}'
unharmed purged
nothing_denied "the whole time" "denials | grep -E 'fence|serial.sock'"
finish
