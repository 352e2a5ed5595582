using NannyOrleans.Bench;
using NannyOrleans.Bench.Advisories;

// What advisories cost the server, one process on SQLite. Debian's file is generated in the real size and shape, and at ten times that.
// Played hosts report real lists of 600 packages, and no two guests have the same list. They share this machine's cores with the server.
// The homelab's server runs under a memory limit, so the kernel ends it when it needs more.
using var usual = new FeedFiles(times: 1);
using var large = new FeedFiles(times: 10);

var (homelab, homelabLarge) = await MeasuredFleet.Measure(hosts: 1, guestsPerHost: 22, usual, large, limitMiB: 256);
var (small, _) = await MeasuredFleet.Measure(hosts: 12, guestsPerHost: 100, usual, large: null);
var (fleet, fleetLarge) = await MeasuredFleet.Measure(hosts: 100, guestsPerHost: 111, usual, large);

Figures.AtMost("advisories-import-memory", homelab.PeakMiB, "MiB", 256);
Figures.AtMost("advisories-match-10000-guests", fleet.MatchSeconds, "s", 30);
Figures.AtMost("advisories-search-p95", fleet.SearchMilliseconds, "ms", 200);
Figures.AtMost("advisories-tenfold-file-import-time", homelabLarge!.ImportSeconds / homelab.ImportSeconds, "times", 10);
Figures.AtMost("advisories-tenfold-file-import-memory", homelabLarge.PeakMiB / homelab.PeakMiB, "times", 10);
Figures.AtMost("advisories-tenfold-file-match-time", fleetLarge!.MatchSeconds / fleet.MatchSeconds, "times", 10);
Figures.AtMost("advisories-tenfold-guests-match-time", fleet.MatchSeconds / small.MatchSeconds, "times", 10);
Figures.AtMost("advisories-tenfold-guests-memory", fleet.PeakMiB / small.PeakMiB, "times", 10);
Figures.Print();
