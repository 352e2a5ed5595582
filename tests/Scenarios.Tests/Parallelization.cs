using Xunit.Sdk;
using Xunit.v3;

// A fleet has only settled when the whole process is idle.
[assembly: Parallelization(Mode = ParallelMode.None)]
