using Xunit.v3;

// Many tests wait: for a container that starts, a lock, HA's next round.
[assembly: Parallelization(MaxThreads = 3)]
