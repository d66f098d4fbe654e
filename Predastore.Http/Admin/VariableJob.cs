using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;

namespace Predastore.Http.Admin;

/// <summary>
/// Stores a configuration from the environment of a node, once for each start. Afterwards it only reports a difference, so that
/// nodes with different variables do not overwrite each other for ever.
/// </summary>
/// <param name="variables">What messages call the variables.</param>
/// <param name="isNodeReady">False while the node has not joined its cluster.</param>
public abstract class VariableJob(string variables, Func<bool> isNodeReady)
{
    // A node that has just started cannot write at once. But a full disk or an unfinished upgrade must not keep it unready.
    private const int QuickAttempts = 30;

    private long _attempts;

    /// <summary>True during the first attempts. A client would not find the configuration yet.</summary>
    public bool IsPending => !WasStored && _attempts < QuickAttempts;

    /// <summary>The job. It fails while the variables are not in force.</summary>
    public abstract Job Job { get; }

    /// <summary>True once nothing is left to store.</summary>
    protected bool WasStored { get; set; }

    /// <summary>Stores the configuration, or compares it. Throws <see cref="ExpectedFault"/> if it is not in force.</summary>
    protected abstract Task StoreAsync(CancellationToken cancel);

    /// <summary>The job, under the name that the status shows.</summary>
    protected Job JobOf(string name, JobEffects effects) => new(name, effects, TimeSpan.FromMilliseconds(100), RoundAsync)
    {
        Tolerates = error => error is StoreException,
    };

    private async Task RoundAsync(JobRound round)
    {
        if (IsPending && !isNodeReady())
            return;
        try
        {
            await StoreAsync(round.Cancel);
        }
        catch (IamError error)
        {
            throw new ExpectedFault($"{variables} is not in force yet. {error.Message}");
        }
        finally
        {
            _attempts++;
            round.Pause = IsPending ? null : TimeSpan.FromSeconds(WasStored ? 30 : 2);
        }
    }
}
