# SPDX-License-Identifier: LGPL-2.1-or-later
# For Fedora and the RHEL family; docs/platforms.md says what has been tested. It uses only rpm's own macros, so that tools/package can
# build it on Debian. Those distributions have a package fence-virt, the agent that fence-virt-agent replaces.
%global programs %{_libexecdir}/fence-virt
%global hooks %{_sysconfdir}/libvirt/hooks

Name:           fence-virt-host
Version:        0.9.0
Release:        1%{?dist}
Summary:        Fencing for virtual machines: host services
Group:          System Environment/Daemons
License:        LGPL-2.1-or-later
URL:            https://fence-virt.org
Source0:        fence-virt-%{version}.tar.gz

BuildRequires:  gcc >= 16
BuildRequires:  make
BuildRequires:  meson >= 1.0
BuildRequires:  pkgconfig(json-c)
BuildRequires:  pkgconfig(libacl)
BuildRequires:  pkgconfig(libcpg)
BuildRequires:  pkgconfig(libcrypto)
BuildRequires:  pkgconfig(libcurl)
BuildRequires:  pkgconfig(libquorum)
BuildRequires:  pkgconfig(librabbitmq)
BuildRequires:  pkgconfig(libseccomp)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libvirt)
BuildRequires:  pkgconfig(libvirt-admin)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(systemd)
BuildRequires:  python3
BuildRequires:  scdoc
BuildRequires:  selinux-policy-devel

Requires:       diffutils
Requires:       findutils
Requires:       grep
Requires:       systemd >= 252
Requires:       util-linux
Requires:       (fence-virt-selinux = %{version}-%{release} if selinux-policy-targeted)
Requires(post): systemd
Requires(preun): systemd
Recommends:     libvirt-daemon-kvm
Recommends:     polkit
Suggests:       corosync
Suggests:       ipmitool

%description
When a cluster node fails, the cluster must fence it before recovering its
resources elsewhere. If the node is a virtual machine, its host powers it off.

These services receive fence requests over virtio channels, serial ports,
vsock, TCP and multicast, authorize them, destroy the domain through libvirt,
and report success only after its QEMU process has exited. They replace
fence_virtd and can be installed alongside it.

%package -n fence-virt-agent
Summary:        Fencing for virtual machines: agent for Pacemaker
Group:          System Environment/Daemons
Obsoletes:      fence-virt < 99
# The version exceeds the distribution's, so that no upgrade reinstalls its agent, which cannot use virtio channels.
Provides:       fence-virt = 99
Provides:       fence-virt%{?_isa} = 99
Requires(post): systemd

%description -n fence-virt-agent
The fence agents fence_virt and fence_xvm let a cluster of virtual machines
fence a node through the node's host. They replace the distribution's agents of
the same names, and work with hosts that run fence_virtd or fence-virt-host.

%package -n fence-virt-selinux
Summary:        Fencing for virtual machines: SELinux policy module
Group:          System Environment/Daemons
BuildArch:      noarch
Requires:       fence-virt-host = %{version}-%{release}
Requires:       selinux-policy-targeted
Requires:       policycoreutils

%description -n fence-virt-selinux
This module labels the files and services of fence-virt-host, lets virtual
machines connect to their fence channels, and lets the libvirt hook work.

%package -n fence-virt-cockpit
Summary:        Fencing for virtual machines: Cockpit page
Group:          System Environment/Daemons
BuildArch:      noarch
Requires:       cockpit-bridge
Requires:       fence-virt-host = %{version}-%{release}

%description -n fence-virt-cockpit
The page "Fencing" shows whether every member of a fence group can be fenced,
the states of the hosts, and the history. It cannot fence a guest.

%prep
%setup -q -n fence-virt-%{version}

%build
%set_build_flags
# These distributions have no static libcrypto, and RHEL has no Criterion for the unit tests.
meson setup build --buildtype=plain --auto-features=enabled --prefix=%{_prefix} --sbindir=%{_sbindir} --libexecdir=%{_libexecdir} \
        --sysconfdir=%{_sysconfdir} -Dstatic-agent=disabled -Dtests=disabled -Dqemu-group=qemu
ninja -C build %{?_smp_mflags}

%install
DESTDIR=%{buildroot} meson install -C build --no-rebuild
# The scriptlets manage this link; see src/hook/hook-link.
rm %{buildroot}%{hooks}/qemu.d/z~fence-virt
# Whatever no other package claims belongs to the host's, with the directories that are named after the project.
(cd %{buildroot} && find . ! -type d -o -path '*fence-virt*') | sed 's/^[.]//' | while read -r path; do
        case $path in
        */cockpit/*) list=cockpit ;;
        */fence_virt.pp | */selinux-module) list=selinux ;;
        */fence_virtd.service.d/*) list=host ;;
        */fence_virt* | */fence_xvm* | */udev/* | */fence-virt-agent.conf) list=agent ;;
        *) list=host ;;
        esac
        if [ ! -L "%{buildroot}$path" ] && [ -d "%{buildroot}$path" ]; then
                path="%%dir $path"
        fi
        case $path in
        %{_mandir}/*) path="$path*" ;;
        esac
        echo "$path" >>$list.files
done

%check
build/src/agent/fence_virt -o metadata >/dev/null

%pre -f units/hold-units
[ "$1" -gt 1 ] || exit 0
set --

# The preset leaves all units disabled: the administrator chooses the listeners.
%post
%{programs}/hook-link last %{hooks} %{_sbindir}/fence-virt-hook-wrapper
systemd-sysusers fence-virt.conf || :
systemd-tmpfiles --create fence-virt.conf || :
%{programs}/restart-units ||
        echo "Failed to restart fence-virt. See fence-virtctl, then run %{programs}/restart-units." >&2

%preun
[ "$1" = 0 ] || exit 0
# The directory belongs to the user fence-virt, whose link could lead to a mount that hangs.
gate_is_closed() {
        [ -h /run/fence-virt-gate/open ] || [ ! -e /run/fence-virt-gate/open ]
}
# A closed gate means that the other hosts may count this one as down, and cannot be told.
for socket in fence-virt-amqp.socket fence-virt-cluster.socket; do
        if gate_is_closed && systemctl --quiet is-enabled $socket 2>/dev/null; then
                echo "Warning: removing the closed start gate. The other hosts may still report this host's guests as off." >&2
                echo "On each of them, run \"fence-virtctl host NAME unknown\" with the name of this host." >&2
                break
        fi
done
# Disable first, so that the executor tells its peers that the start gate is gone.
systemctl --quiet disable fence-virt-amqp.socket fence-virt-cluster.socket fence-virt-listen@multicast.socket \
        fence-virt-listen@serial.socket fence-virt-listen@tcp.socket fence-virt-listen@vsock.socket fence-virt-metrics.timer || :
[ ! -d /run/systemd/system ] ||
        systemctl stop fence-virt.target fence-virt-cluster.socket fence-virt-metrics.timer fence-virt-seen.service || :
%{programs}/hook-link remove %{hooks} || :

%postun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload || :
if [ "$1" = 0 ] && grep -qs . /etc/fence-virt/*.d/imported.conf /etc/systemd/system/fence-virt-listen@*.d/imported.conf && ! systemctl --quiet is-active fence_virtd 2>/dev/null; then
        echo "Warning: fence-virt had replaced fence_virtd, so nothing serves the guests' fence requests now." >&2
        echo "To bring fence_virtd back, run: systemctl enable --now fence_virtd" >&2
fi

%post -n fence-virt-agent
systemd-sysusers fence-virt-agent.conf || :
# Apply the rule to existing ports. udev resolves the group when it loads the rule.
if [ -S /run/udev/control ]; then
        udevadm control --reload || :
        udevadm trigger --subsystem-match=virtio-ports || :
fi

# After the transaction, when the files to label are all there.
%posttrans -n fence-virt-selinux
%{programs}/selinux-module install ||
        echo "Failed to load the SELinux module of fence-virt. Run %{programs}/selinux-module install." >&2

%preun -n fence-virt-selinux
[ "$1" != 0 ] || %{programs}/selinux-module remove || :

%files -f host.files
%license LICENSES/LGPL-2.1-or-later.txt
%ghost %dir %attr(0755, root, root) %{_sysconfdir}/fence-virt
%ghost %dir %attr(0755, root, root) /var/lib/fence-virtctl
%ghost %attr(0644, root, root) /var/lib/fence-virt-sockets

%files -n fence-virt-agent -f agent.files
%license LICENSES/LGPL-2.1-or-later.txt

%files -n fence-virt-selinux -f selinux.files

%files -n fence-virt-cockpit -f cockpit.files

%changelog
* Fri Jan 08 2027 fence-virt maintainers <maintainers@fence-virt.org> - 0.9.0-1
- See NEWS.

* Mon Jan 04 2027 fence-virt maintainers <maintainers@fence-virt.org> - 0.8.0-1
- See NEWS.

* Sat Jan 02 2027 fence-virt maintainers <maintainers@fence-virt.org> - 0.7.0-1
- See NEWS.

* Fri Jan 01 2027 fence-virt maintainers <maintainers@fence-virt.org> - 0.6.0-1
- See NEWS.

* Thu Dec 31 2026 fence-virt maintainers <maintainers@fence-virt.org> - 0.5.0-1
- See NEWS.

* Tue Dec 29 2026 fence-virt maintainers <maintainers@fence-virt.org> - 0.4.0-1
- See NEWS.

* Sat Dec 26 2026 fence-virt maintainers <maintainers@fence-virt.org> - 0.3.0-1
- See NEWS.

* Fri Dec 25 2026 fence-virt maintainers <maintainers@fence-virt.org> - 0.2.0-1
- See NEWS.
