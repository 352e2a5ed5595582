using Xunit.v3;

// Most tests wait: for the agent's next attempt, a lock, a time limit.
[assembly: Parallelization(MaxThreads = 5)]
