EXTRA_DIST += tests/cockpit/browser.py tests/cockpit/look tests/cockpit/page.py tests/cockpit/real.py tests/cockpit/run \
	tests/cockpit/speed tests/cockpit/stand-in/.eslintrc.json tests/cockpit/stand-in/answers.js tests/cockpit/stand-in/cockpit.js \
	tests/cockpit/stand-in/scenes.js tests/cockpit/stand-in/serve tests/cockpit/t_frame.py tests/cockpit/t_lab.py tests/cockpit/t_page.py \
	tests/cockpit/stand-in/lists.js tests/cockpit/t_forms.py
EXTRA_DIST += tests/cockpit/t_console.py tests/cockpit/t_terminal.py
EXTRA_DIST += tests/cockpit/bridge.py tests/cockpit/simulated.py tests/cockpit/stand-in/channels.js
