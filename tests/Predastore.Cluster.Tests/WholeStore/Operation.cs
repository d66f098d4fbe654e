namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>One kind of step. It returns false if the state of the store gave it nothing to do.</summary>
/// <param name="Name">Its name in the reports.</param>
/// <param name="Weight">How often it is chosen, relative to the others.</param>
/// <param name="RunAsync">Changes the store and the model, and compares them.</param>
/// <param name="Covers">The S3 operations, bucket settings and admin actions that it uses, separated by spaces.</param>
internal sealed record Operation(string Name, int Weight, Func<Run, Task<bool>> RunAsync, string Covers = "")
{
    public Func<Deployment, bool> Fits { get; init; } = _ => true;

    /// <summary>The share of the seeds that use it. Default: what the seed chooses.</summary>
    public int? Percent { get; init; }

    /// <summary>About how long it takes. A seed has a budget for slow steps.</summary>
    public int Seconds { get; init; }

    /// <summary>True if the manual asks for a healthy store. Faults then end first, and the store must heal.</summary>
    public bool NeedsHealth { get; init; }

    /// <summary>Before any other operation, the upgrade is finished, because the faults of a release cannot be fixed.</summary>
    public bool RunsBeforeUpgrade { get; init; }
}
