using Xunit.v3;

// Many tests wait: for a lock of a package manager, or its end.
[assembly: Parallelization(MaxThreads = 3)]
