# SPDX-License-Identifier: LGPL-2.1-or-later
# The jobs of tools/check, as tests in a suite for each stage. This is a project of its own, which tools/check sets up for each run: so it
# finds every new script, and "meson test" in a build of the product has nothing that needs a lab.
project('check', meson_version: '>= 1.0')
fs = import('fs')
top = fs.parent(fs.parent(meson.project_source_root()))

# The priorities. Only the jobs of the last two run beside others.
without_needs = 4
preparation = 3
alone = 2
early = 1
shared = 0

# groups   those of tools/deps, beside "build"
# needs    arguments of tools/check.d/prepare
# scripts  below tests [all in the folder of the stage's name]
# program  true: the stage is the program of its name in this folder, and each PASS or FAIL line of that is a test
# priority that of a program [without_needs]
# seconds  the timeout [1800 for a script, 7200 for a program]
stages = {
        'lint': {'groups': 'unit clang lint', 'program': true},
        'criterion': {'groups': 'unit', 'program': true},
        'lint-changed': {'groups': 'unit clang lint history', 'program': true},
        'sanitize': {'groups': 'unit clang', 'program': true},
        'simulator': {'groups': 'unit', 'needs': ['programs'], 'program': true, 'priority': shared},
        'smoke': {'groups': 'unit lab guest corosync bmc', 'needs': ['programs']},
        'analyzer': {'groups': 'unit clang lint', 'program': true},
        'tools': {'groups': 'unit history clang lint lab guest package'},
        'mutants': {'groups': 'unit history', 'scripts': ['simulator/run', 'worker-simulator/run', 'start-simulator/run', 'race-simulator/run']},
        'model': {'groups': 'model'},
        'fuzz': {'groups': 'clang', 'program': true},
        'options': {'groups': 'unit lab'},
        'package': {'groups': 'unit package lab guest', 'needs': ['programs', 'packages']},
        'upgrade': {'groups': 'unit history lab corosync doctor bmc', 'needs': ['programs']},
        'interop': {'groups': 'unit interop lab guest networks hosts', 'needs': ['programs']},
        'guest': {'groups': 'unit lab guest networks hosts operator doctor', 'needs': ['programs']},
        'operator': {'groups': 'unit lab guest networks hosts operator doctor ansible', 'needs': ['programs']},
        'admin': {'groups': 'unit lab guest networks hosts operator resources doctor bmc package ansible cockpit bench',
                'needs': ['programs', 'packages']},
        'cluster': {'groups': 'unit lab networks hosts operator resources doctor bmc repository', 'needs': ['programs']},
        'lab': {'groups': 'unit lab guest hosts tpm doctor ansible ceph', 'needs': ['programs']},
        'truth': {'groups': 'unit lab guest hosts bmc', 'needs': ['programs'], 'program': true, 'priority': alone},
        'long': {'groups': 'unit history lab guest networks hosts operator resources doctor bmc', 'needs': ['programs']},
        'vm': {'groups': 'unit package lab guest corosync doctor vm cross', 'needs': ['programs', 'packages', 'other-packages'],
                'seconds': 5400},
        'testing': {'groups': 'unit lab guest hosts tpm doctor roots ceph', 'needs': ['programs', 'testing-root']},
        'pacemaker': {'groups': 'unit lab hosts vm doctor', 'needs': ['programs', 'pacemaker-root']},
        'releases': {'groups': 'roots', 'program': true, 'seconds': 43200},
}

# Python files are helpers. A script that has lost its mode must fail, not vanish.
find_scripts = '''cd "$0/tests" && for file in "$1"/*; do
        case $file in *.py | *~ | *.orig | *.rej) continue ;; esac
        [ -f "$file" ] || continue
        if [ -x "$file" ] || [ "$(head -c 2 "$file")" = '#!' ]; then echo "$file"; fi
done'''
find_for_testing = 'cd "$0/tests" && grep -s "^# Promises on testing: " */* | cut -d : -f 1'
releases = run_command('awk', '/^[0-9]/ { print $1 }', top / 'tools/releases', check: true).stdout().split()

trixie = {'suffix': '@trixie', 'needs': ['programs', 'trixie-root'], 'env': {'LAB_ROOT': top / 'build-package/root'}}
testing = {'suffix': '@testing', 'env': {'NODE_ROOT': top / 'build-check/pacemaker-root'}}
testing_hosts = {'suffix': '@testing', 'env': {'LAB_ROOT': '/var/cache/fence-virt-vm/testing-root'}, 'line': '\n# Promises on testing: '}

# The arguments of job.py are the name, the kind, the timeout and the command. meson's own timeout is a last resort, since it leaves a
# script half a second to clean up.
python = find_program('python3')
job = ['-B', files('job.py')]
margin = 180

foreach stage, row : stages
        if row.get('program', false)
                seconds = row.get('seconds', 7200)
                priority = row.get('priority', without_needs)
                test(stage, python, args: [job, stage, 'cases', seconds.to_string(), 'tools/check.d' / stage], suite: stage,
                        env: {'CHECK_GROUPS': row['groups'], 'CHECK_NEEDS': ' '.join(row.get('needs', []))}, timeout: seconds + margin,
                        is_parallel: priority == shared, priority: priority)
                continue
        endif

        scripts = 'scripts' in row ? row['scripts'] : run_command('sh', '-c', find_scripts, top, stage, check: true).stdout().split()
        # Pairs of scripts, and how their jobs differ from the row
        sets = [[scripts, {}]]
        if stage == 'tools'
                sets += [[['bench/chart_test.py', 'bench/compare_test.py', 'bench/goals_test.py', 'truth/checker_test.py'], {}]]
        elif stage == 'package'
                # Also the scripts whose result depends on the version of libvirt or Pacemaker
                sets += [[scripts + ['lab/states', 'lab/restart-definition', 'lab/migration-state', 'lab/snapshots'], trixie],
                        [['operator/pacemaker-domains'], trixie + {'env': {'NODE_ROOT': top / 'build-package/root'}}]]
        elif stage == 'testing'
                sets = [[run_command('sh', '-c', find_for_testing, top, check: true).stdout().split(), testing_hosts]]
        elif stage == 'vm'
                # These install the build, and need no packages
                sets = []
                foreach script : scripts
                        sets += [[[script], script.startswith('vm/kvm') ? {'groups': 'unit lab guest vm ceph', 'needs': ['programs']} : {}]]
                endforeach
        elif stage == 'pacemaker'
                sets = [[['cluster/device-timing'] + scripts, testing]]
        endif

        foreach set : sets
                settings = row + set[1]
                foreach script : set[0]
                        name = script + settings.get('suffix', '')
                        text = fs.is_file(top / 'tests' / script) ? fs.read(top / 'tests' / script) : ''
                        is_alone = text.contains('\n# Schedule: alone')
                        shared_priority = text.contains('\n# Schedule: early') ? early : shared
                        seconds = settings.get('seconds', 1800)
                        if text.contains('\n# Timeout: ')
                                seconds = text.split('\n# Timeout: ')[1].split()[0].to_int()
                        endif

                        line = settings.get('line', 'suffix' in settings ? '' : '\n# Promises: ')
                        promises = line != '' and text.contains(line) ? text.split(line)[1].split('\n')[0] : ''
                        is_alone = is_alone or promises.contains('; alone')

                        needs = settings.get('needs', [])
                        needs += name == 'package/lintian' ? ['tested-packages'] : []
                        needs += text.contains('"$BUILD"') ? ['programs'] : []
                        needs += text.contains('$BUILD/tests/unit/') ? ['unit-programs'] : []
                        foreach version : releases
                                if script.endswith('-' + version) or text.contains('release_build ' + version)
                                        needs += 'release-' + version
                                endif
                        endforeach

                        command = (script.endswith('.py') ? ['python3'] : []) + [top / 'tests' / script]
                        test(name, python, args: [job, name, 'script', seconds.to_string(), command], suite: stage,
                                env: settings.get('env', {}) + {'CHECK_GROUPS': settings['groups'], 'CHECK_NEEDS': ' '.join(needs),
                                        'CHECK_PROMISES': promises.split(';')[0]},
                                timeout: seconds + margin, is_parallel: not is_alone, priority: is_alone ? alone : shared_priority)
                endforeach
        endforeach
endforeach

# In this order: the packages that were built with their tests also serve as "packages".
preparations = ['programs', 'unit-programs', 'tested-packages', 'packages', 'trixie-root', 'other-packages', 'pacemaker-root', 'testing-root']
foreach version : releases
        preparations += 'release-' + version
endforeach
foreach what : preparations
        test('prepare/' + what, python, args: [job, 'prepare/' + what, 'preparation', '7200', 'tools/check.d/prepare', what], suite: 'prepare',
                timeout: 7200 + margin, is_parallel: false, priority: preparation)
endforeach
