# SPDX-License-Identifier: LGPL-2.1-or-later
executable('race-simulator', 'checks.c', 'main.c', 'world.c', '../simulator/events.c', dependencies: agent_dep)
