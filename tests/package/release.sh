# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154
# The package of 0.9.0 on the host h1, assembled from the release's build and its maintainer scripts, and ours beside it. On top of lib.sh and
# tests/upgrade/lib.sh. FORMAT is deb or rpm [deb]; the latter needs `tools/package rpm`.
#
#   old_package_install            after release_build 0.9.0: installs that package, and puts both into /run as old.FORMAT and new.FORMAT
#   FORMAT_install old|new, FORMAT_remove

format=${FORMAT:-deb} tree=$scratch/tree

deb_put() {
        local script
        put h1 /run/new.deb <"$(echo "$packages"/fence-virt-host_*.deb)" || die "tools/package has not built fence-virt-host"
        mkdir "$tree/DEBIAN"
        dpkg-deb -f "$packages"/fence-virt-host_*.deb | sed 's/^Version: .*/Version: 0.9.0~/' >"$tree/DEBIAN/control"
        for script in preinst postinst prerm postrm; do
                sed -e '/^#HOLD_UNITS#$/r '"$release/../units/hold-units" "$release/../debian/fence-virt-host.$script" >"$tree/DEBIAN/$script"
                chmod 0755 "$tree/DEBIAN/$script"
        done
        sed -i 's/^#DEBHELPER#$/systemd-sysusers fence-virt.conf; systemd-tmpfiles --create fence-virt.conf/' "$tree/DEBIAN/postinst"
        dpkg-deb -Znone -b "$tree" "$(root_of h1)/run/old.deb"
}

rpm_put() {
        local spec=$release/../rpm/fence-virt-host.spec
        put h1 /run/new.rpm <"$(echo "$top"/build-package/rpm/fence-virt-host-*."$(uname -m)".rpm)" || die "tools/package has not built the RPM"
        {
                printf '%s\n' '%global programs /usr/lib/fence-virt' "%global hooks /etc/libvirt/hooks" 'Name: fence-virt-host' 'Version: 0.9.0' 'Release: 0' 'Summary: test' \
                        'License: LGPL-2.1-or-later' 'AutoReqProv: no' %description
                sed -n '/^%post$/,/^%post -n/{/^%post -n/d; p}' "$spec"
                echo %files
                find "$tree" ! -type d -printf '/%P\n'
        } >"$scratch/old.spec"
        rpmbuild -bb --quiet --buildroot "$tree" --define "_topdir $scratch" --define "_rpmdir $(root_of h1)/run" --define '_rpmfilename old.rpm' \
                --define '_binary_payload w0.ufdio' --define '_build_id_links none' "$scratch/old.spec"
}

deb_install() { host h1 dpkg -i --force-overwrite "/run/$1.deb"; }
deb_remove() { host h1 dpkg -r fence-virt-host; }
rpm_install() { host h1 rpm -U --nodeps --force "/run/$1.rpm"; }
rpm_remove() { host h1 rpm -e --nodeps fence-virt-host; }

old_package_install() {
        DESTDIR=$tree meson install -C "$release" --no-rebuild --quiet >&2 || die "cannot install 0.9.0"
        rm "$tree"/usr/sbin/{fence_virt,fence_xvm} "$tree/etc/libvirt/hooks/qemu.d/z~fence-virt"
        host h1 rm -f /var/lib/man-db/auto-update # slow, and irrelevant to the test
        "${format}_put" >&2 || die "cannot assemble the package of 0.9.0"
        "${format}_install" old >&2 || die "cannot install the package of 0.9.0"
}
