// What the pages need of the browser itself.
window.nanny = (() => {
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const chosen = () => localStorage.getItem('nanny_scheme');
    const isDark = () => (chosen() ?? (dark.matches ? 'dark' : 'light')) === 'dark';
    // A cookie, so that the next page is drawn in these colours from its first byte on.
    const remember = () => {
        document.cookie = `nanny_scheme=${isDark() ? 'dark' : 'light'}; path=/; max-age=31536000; samesite=strict`;
        document.documentElement.dataset.scheme = isDark() ? 'dark' : 'light';
    };
    remember();
    // What is seen without a server is old, and looks as if it were not: the page says so, in the words and the place where it says that it is live.
    let since = null, shown = null, isOpen = false;
    const pause = milliseconds => new Promise(next => setTimeout(next, milliseconds));
    const markLost = () => {
        const mark = document.getElementById('live');
        if (!since || !mark?.firstChild || mark.dataset.state === 'lost') { return; }
        const ours = `Not live since ${since}: what you see may be old`;
        shown = { state: mark.dataset.state, words: mark.firstChild.data, ours };
        mark.dataset.state = 'lost';
        mark.firstChild.data = ours;
    };
    // Then it is taken up again by the server that has it, or loaded again from whichever can answer: not by all pages in the same moment, nor all the time.
    const isReady = () => fetch('readyz', { cache: 'no-store', signal: AbortSignal.timeout(5000) }).then(answer => answer.ok, () => false);
    const canOpenSocket = () => new Promise(resolve => {
        const socket = new WebSocket(new URL('_blazor', document.baseURI).href.replace(/^http/, 'ws'));
        const finish = hasOpened => { resolve(hasOpened); socket.close(); };
        socket.onopen = () => finish(true);
        socket.onerror = () => finish(false);
        setTimeout(finish, 10000, false);
    });
    // Reloading does not help if only the WebSocket fails, unless the session has expired and the user must sign in again.
    const isSignedIn = () => fetch('api/session', { cache: 'no-store', signal: AbortSignal.timeout(5000) }).then(answer => answer.ok, () => false);
    const isSocketBlocked = async () => !isOpen && !await canOpenSocket() && await isSignedIn();
    const markSocketBlocked = () => {
        const words = document.getElementById('live')?.firstChild;
        if (!shown || !words) { return; }
        words.data = shown.ours = 'The server is reachable, but this browser cannot open a WebSocket to it, so buttons do not work and the page is not updated. '
            + 'If you use a reverse proxy, enable WebSocket support there. If you skipped a certificate warning, install the server\'s CA certificate on this device.';
    };
    const comeBack = async () => {
        while (since) {
            await pause(500 + 1500 * Math.random());
            markLost();
            // It fails where nobody is there, and has no answer where the connection breaks again.
            await Promise.race([Blazor.reconnect().catch(() => false), pause(10000)]);
            if (since && await isReady()) {
                if (await isSocketBlocked()) {
                    markSocketBlocked();
                    await pause(10000);
                    continue;
                }
                await pause(Math.max(0, Number(sessionStorage.getItem('nanny_again')) + 10000 - Date.now()));
                sessionStorage.setItem('nanny_again', Date.now());
                location.reload();
                return;
            }
        }
    };
    const onConnectionDown = () => {
        if (since) { return; }
        since = new Date().toTimeString().slice(0, 5);
        markLost();
        comeBack();
    };
    const onConnectionUp = () => {
        const mark = document.getElementById('live');
        if (shown && mark?.firstChild?.data === shown.ours) { [mark.dataset.state, mark.firstChild.data] = [shown.state, shown.words]; }
        since = shown = null;
    };
    // A WebSocket at once: a request before it, with an id for it, may have been answered by another of several servers.
    const configureSignalR = builder => builder.withUrl('_blazor', { skipNegotiation: true, transport: 1 });
    const circuitHandlers = [{ onCircuitOpened: () => { isOpen = true; onConnectionUp(); } }];
    document.addEventListener('DOMContentLoaded', async () => {
        Blazor.start({ circuit: { configureSignalR, circuitHandlers, reconnectionHandler: { onConnectionDown, onConnectionUp } } });
        await pause(15000);
        if (!isOpen) { onConnectionDown(); } // the first connection that fails is not told
    });
    // "5 min ago" is not for ever. The words are those of Show.Ago; minutes count from when the server said them, whatever this machine's clock says.
    const ago = minutes => {
        const all = Math.floor(Math.abs(minutes));
        const words = all < 60 ? `${all} min` : all < 1440 ? `${Math.floor(all / 60)} h` : all < 2880 ? '1 day' : `${Math.floor(all / 1440)} days`;
        return all < 1 ? (minutes < 0 ? 'in a moment' : 'just now') : minutes < 0 ? `in ${words}` : `${words} ago`;
    };
    setInterval(() => {
        for (const time of document.querySelectorAll('time[data-ago]')) {
            if (time.nannySaid !== time.dataset.ago) { [time.nannySaid, time.nannyAt] = [time.dataset.ago, performance.now()]; }
            const words = ago(Number(time.dataset.ago) + (performance.now() - time.nannyAt) / 60000);
            if (time.firstChild && time.firstChild.data !== words) { time.firstChild.data = words; }
        }
    }, 20000);
    // "/" goes to the search. An open menu of buttons closes at any click but that on its own button, and with Escape.
    const closeMenus = but => document.querySelectorAll('.more-menu[open]').forEach(menu => { menu.open = menu === but; });
    document.addEventListener('click', click => closeMenus(click.target.closest?.('summary')?.parentElement));
    document.addEventListener('keydown', key => {
        if (key.key === 'Escape') { closeMenus(null); }
        if (key.key === '/' && !key.ctrlKey && !key.metaKey && !key.target.closest?.('input, select, textarea, [role=dialog]')) {
            key.preventDefault();
            document.getElementById('search')?.focus();
        }
    });
    // Chromium reports these zones by their former names, which Debian 13 no longer installs by default.
    const renamedZones = {
        'Asia/Calcutta': 'Asia/Kolkata', 'Asia/Katmandu': 'Asia/Kathmandu', 'Asia/Rangoon': 'Asia/Yangon', 'Asia/Saigon': 'Asia/Ho_Chi_Minh',
        'Europe/Kiev': 'Europe/Kyiv', 'Atlantic/Faeroe': 'Atlantic/Faroe', 'Africa/Asmera': 'Africa/Asmara', 'America/Godthab': 'America/Nuuk',
        'America/Buenos_Aires': 'America/Argentina/Buenos_Aires', 'America/Cordoba': 'America/Argentina/Cordoba',
        'America/Indianapolis': 'America/Indiana/Indianapolis', 'America/Louisville': 'America/Kentucky/Louisville',
    };
    const zone = () => {
        const name = Intl.DateTimeFormat().resolvedOptions().timeZone;
        return renamedZones[name] ?? name;
    };
    document.cookie = `nanny_zone=${zone()}; path=/; max-age=31536000; samesite=strict`;
    return {
        isDark,
        zone,
        // Tells the page when the system has become dark or light: at dusk, for instance.
        watch: page => dark.addEventListener('change', () => { remember(); page.invokeMethodAsync('Become', isDark()); }),
        chosen,
        // null: as the system has it.
        choose: scheme => { if (scheme) { localStorage.setItem('nanny_scheme', scheme); } else { localStorage.removeItem('nanny_scheme'); } remember(); },
        // Whether it is on the clipboard: browsers let pages write there over https alone, and on the machine itself.
        copy: async text => { try { await navigator.clipboard.writeText(text); return true; } catch { return false; } },
        // Follows the end of what is printed, unless somebody has scrolled up to read. Where he was is asked before the text grows, not after.
        follow: element => {
            if (element.nannyAtEnd === undefined) {
                element.nannyAtEnd = true;
                element.addEventListener('scroll', () => { element.nannyAtEnd = element.scrollHeight - element.scrollTop - element.clientHeight < 40; }, { passive: true });
            }
            if (element.nannyAtEnd) { element.scrollTop = element.scrollHeight; }
        },
    };
})();
