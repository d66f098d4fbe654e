using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>Applies <see cref="MachineLimits"/> to the runtime.</summary>
internal static class RuntimeTuning
{
    /// <summary>Raises the minimum of the thread pool. A value that the operator gave the runtime stays.</summary>
    public static void FitThreads(int disks)
    {
        ThreadPool.GetMinThreads(out int workers, out int completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MachineLimits.Current.PoolThreads(disks)), completions);
    }
}
