using Xunit.v3;

// Many tests wait: for a database that times out, a shutdown's limit, a silo that is voted dead.
[assembly: Parallelization(MaxThreads = 3)]
