using Xunit.v3;

// Many tests wait: for a stream's next comment, a limit that ends, a silo that is back.
[assembly: Parallelization(MaxThreads = 3)]
