# SPDX-License-Identifier: LGPL-2.1-or-later
project('fence-virt', 'c',
        version: '0.9.0',
        license: 'LGPL-2.1-or-later',
        meson_version: '>= 1.0',
        default_options: ['warning_level=2', 'buildtype=debugoptimized',
                          'b_pie=true', 'b_ndebug=false', 'prefix=/usr', 'sysconfdir=/etc', 'localstatedir=/var', 'libexecdir=lib'])

cc = meson.get_compiler('c')
if not cc.version().version_compare(cc.get_id() == 'clang' ? '>= 22' : '>= 16')
        error('fence-virt needs GCC 16 or clang 22. On Debian 12 and 13, install clang-22 and run: CC=clang-22 meson setup BUILD')
endif
# Not c_std=, since the meson of Debian 12 does not know C23.
add_project_arguments('-std=gnu23', '-D_GNU_SOURCE', language: 'c')
add_project_arguments(cc.get_supported_arguments(
        '-Wshadow', '-Wmissing-prototypes', '-Wold-style-definition', '-Wvla',
        '-Wundef', '-Wpointer-arith', '-Wwrite-strings', '-Wformat=2', '-Wformat-nonliteral', '-Wnull-dereference',
        '-Wimplicit-fallthrough', '-Wlogical-op', '-Wduplicated-cond', '-Wdate-time', '-Wstrict-aliasing=2',
        '-Wno-unused-parameter', '-Wno-missing-field-initializers',
        '-fstack-protector-strong', '-fstack-clash-protection', '-fcf-protection', '-fno-common',
        '-ffunction-sections', '-fdata-sections', '-fvisibility=hidden'), language: 'c')
# Messages and state files are structs with unions. GCC would leave the bytes beyond the initialized member as they were; clang clears them.
add_project_arguments(cc.get_supported_arguments('-fzero-init-padding-bits=all'), language: 'c')
if get_option('b_sanitize') == 'none' and get_option('optimization') not in ['0', 'plain', 'g']
        add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=2', language: 'c')
endif
add_project_link_arguments(cc.get_supported_link_arguments(
        '-Wl,-z,relro', '-Wl,-z,now', '-Wl,-z,noexecstack', '-Wl,--gc-sections', '-Wl,--as-needed'), language: 'c')

if get_option('b_sanitize') != 'none'
        # abort on a finding, or the test would print it and still pass
        add_project_arguments('-fno-sanitize-recover=all', language: 'c')
endif
if get_option('fuzz')
        if cc.get_id() != 'clang'
                error('fuzz targets are for libFuzzer: CC=clang-22 meson setup -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false')
        endif
        # instrument the libraries too, so that libFuzzer gets coverage from them
        add_project_arguments('-fsanitize=fuzzer-no-link', language: 'c')
        add_project_link_arguments('-fsanitize=fuzzer-no-link', language: 'c')
endif

prefix = get_option('prefix')
sysconfdir = prefix / get_option('sysconfdir')
libexecdir = prefix / get_option('libexecdir') / 'fence-virt'
sbindir = prefix / get_option('sbindir')
mandir = prefix / get_option('mandir')
datadir = prefix / get_option('datadir')
libvirt_confdir = sysconfdir / 'libvirt'

# The group that the distribution's libvirt gives to QEMU.
qemu_group = get_option('qemu-group')
if qemu_group == ''
        family = run_command('sh', '-c', '. /etc/os-release && echo "$ID $ID_LIKE"', check: false).stdout().split()
        if 'ubuntu' in family
                qemu_group = 'kvm'
        else
                qemu_group = 'debian' in family ? 'libvirt-qemu' : 'qemu'
        endif
endif

want_host = get_option('host').allowed()
want_agent = get_option('agent').allowed()

libcrypto = dependency('libcrypto', version: '>= 3.0')
# Criterion does not support s390x and POWER, and its exec() for each case is slow under emulation.
if get_option('tests').enabled() and (meson.is_cross_build() or host_machine.cpu_family() in ['ppc64', 's390x'])
        subdir('tests/runner')
else
        criterion = dependency('criterion', required: get_option('tests'))
        if criterion.found()
                # Optimizing the expansions of its macros would take longer than compiling the programs.
                criterion = declare_dependency(dependencies: criterion, compile_args: ['-O0', '-U_FORTIFY_SOURCE'])
        endif
endif
libsystemd = dependency('libsystemd', version: '>= 252', required: want_host)
libvirt = dependency('libvirt', version: '>= 9.0', required: want_host)
libvirt_admin = dependency('libvirt-admin', version: '>= 9.0', required: want_host)
jsonc = dependency('json-c', version: '>= 0.14', required: want_host)
libacl = dependency('libacl', required: want_host)
libseccomp = dependency('libseccomp', version: '>= 2.5', required: want_host)
libxml2 = dependency('libxml-2.0', version: '>= 2.9.12', required: want_host)

corosync_option = get_option('corosync').disable_auto_if(not want_host)
libcpg = dependency('libcpg', version: '>= 3.1', required: corosync_option)
libquorum = dependency('libquorum', version: '>= 3.1', required: corosync_option)
librabbitmq = dependency('librabbitmq', version: '>= 0.11', required: get_option('amqp').disable_auto_if(not want_host))
ovirt_option = get_option('ovirt').disable_auto_if(not want_host)
delegate_option = get_option('delegate').disable_auto_if(not want_host)
libcurl = dependency('libcurl', version: '>= 7.76', required: ovirt_option.enabled() or delegate_option.enabled())
backends = {
        'corosync': want_host and libcpg.found() and libquorum.found(),
        'amqp': want_host and librabbitmq.found(),
        'ovirt': want_host and ovirt_option.allowed() and libcurl.found(),
        'delegate': want_host and delegate_option.allowed() and libcurl.found(),
}

# By default, the policy module is built only on a machine that runs SELinux.
fs = import('fs')
selinux_makefile = '/usr/share/selinux/devel/Makefile'
want_selinux = get_option('selinux').disable_auto_if(not want_host or not fs.exists('/sys/fs/selinux/enforce')).require(
        want_host and fs.exists(selinux_makefile), error_message: 'it needs the host side, and ' + selinux_makefile).allowed()

config = configuration_data()
foreach name, built : backends
        config.set10('HAVE_' + name.to_upper(), built)
endforeach
config.set_quoted('PROJECT_VERSION', meson.project_version())
config.set_quoted('LIBEXECDIR', libexecdir)
config.set_quoted('QEMU_GROUP', qemu_group)
config.set_quoted('SBINDIR', sbindir)
config.set_quoted('CONFDIR', sysconfdir / 'fence-virt')
config.set_quoted('LIBVIRT_CONFDIR', libvirt_confdir)
configure_file(output: 'config.h', configuration: config)
version_h = vcs_tag(input: 'src/shared/basic/version.h.in', output: 'version.h', command: [find_program('tools/build-id').full_path()], fallback: 'unknown')
generated_inc = include_directories('.')

# A component's include path has only src/shared, src/libvirt-host and itself, so including another component fails to compile.
subdir('src/shared')
if want_host
        subdir('src/libvirt-host')
        subdir('src/fenced-callback')
        subdir('src/fenced-change')
        subdir('src/fenced-listen')
        subdir('src/fenced-exec')
        subdir('src/fenced-worker')
        subdir('src/ctl')
        subdir('src/fenced-gate')
        subdir('src/hook')
        subdir('src/keygen')
        subdir('units')
        subdir('data')
        subdir('sysusers.d')
        subdir('tmpfiles.d')
endif
if want_selinux
        subdir('selinux')
endif
if backends['corosync']
        subdir('src/fenced-cluster')
        subdir('src/fenced-outage')
endif
if backends['amqp']
        subdir('src/fenced-amqp')
endif
if backends['ovirt']
        subdir('src/fenced-manager')
endif
if backends['delegate']
        subdir('src/fenced-delegate')
        subdir('src/fenced-power')
endif
if want_agent
        subdir('src/agent')
        subdir('data/udev')
endif
if get_option('cockpit').disable_auto_if(not want_host).allowed()
        subdir('cockpit')
endif
if want_host
        # In the layout of the source tree, which the links between these files assume.
        docdir = datadir / 'doc' / 'fence-virt-host'
        install_data('NEWS', 'README.md', install_dir: docdir)
        install_subdir('docs', exclude_directories: 'internals', install_dir: docdir)
endif
subdir('man')
subdir('tests')

summary({'host side': want_host, 'guest side': want_agent, 'SELinux module': want_selinux, 'unit tests': criterion.found(),
         'fuzz targets': get_option('fuzz'), 'sanitizers': get_option('b_sanitize'),
         'programs': libexecdir, 'configuration': sysconfdir / 'fence-virt', 'group of QEMU': qemu_group}, bool_yn: true)
summary(backends, section: 'Optional backends', bool_yn: true)
