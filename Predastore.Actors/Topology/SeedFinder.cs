using Predastore.Actors.Hosting;
using Predastore.Actors.Topology.Wire;

namespace Predastore.Actors.Topology;

/// <summary>
/// Finds the nodes that a new actor system asks to let it in. Akka lets the first seed create a cluster if nobody answers it in time. After the first
/// seed has restarted, the others hold back connections to it for 5 s, so it would create a second cluster. Without the first seed the others would
/// wait for ever. So this class asks the other nodes over the data plane before the actor system is built.
/// </summary>
internal sealed class SeedFinder(NodeSettings settings, TimeProvider time)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ListenPause = TimeSpan.FromMilliseconds(50);

    private TimeSpan Patience => settings.Timing == TimingProfile.Development ? TimeSpan.FromSeconds(2) : TimeSpan.FromSeconds(5);

    /// <summary>
    /// If a cluster is running, returns its members without this node. Else, if the metadata nodes that answer are a majority together with this one,
    /// returns those: the lowest of them creates the cluster. Else returns all metadata nodes, ascending,
    /// but with this one first if it may be the only voter.
    /// </summary>
    public async Task<IReadOnlyList<uint>> FindAsync(CancellationToken cancel)
    {
        uint[] all = [.. settings.DbNodes.Order()];
        uint[] others = [.. all.Where(node => node != settings.Node)];
        if (settings.ProbeAside is not { } ask || others.Length == 0) return all;
        long started = time.GetTimestamp();
        while (true)
        {
            Probe?[] answers = await AskAllAsync(ask, others, cancel).ConfigureAwait(false);
            if (Running(answers, others) is { Count: > 0 } running) return running;
            bool patient = time.GetElapsedTime(started) < Patience;
            if (answers.Contains(null) && patient)
            {
                await Task.Delay(Pause, time, cancel).ConfigureAwait(false);
                continue;
            }

            uint[] alive = [.. all.Where(node => node == settings.Node || answers.Any(probe => probe?.Sender.Node == node))];
            if (alive.Length > all.Length / 2) return alive;

            // After a recovery, the hosts that replace lost ones start only once this node has admitted them.
            return settings.BeganAlone ? [settings.Node, .. others] : all;
        }
    }

    /// <summary>The metadata nodes of a cluster that runs without this one, as far as its members answer.</summary>
    public async Task<IReadOnlyList<uint>> RunningAsync(CancellationToken cancel)
    {
        uint[] others = [.. settings.DbNodes.Where(node => node != settings.Node)];
        return settings.ProbeAside is { } ask
            ? Running(await AskAllAsync(ask, others, cancel).ConfigureAwait(false), others)
            : [];
    }

    private static IReadOnlyList<uint> Running(IEnumerable<Probe?> answers, uint[] others) =>
        [.. answers.OfType<Probe>().Where(IsUp).SelectMany(probe => probe.Members).Select(member => member.Node)
            .Where(others.Contains).Distinct().Order()];

    /// <summary>
    /// Waits until the seeds that answer also listen. Nodes that start together answer on the data plane before their actor systems listen. If Akka
    /// dials too early, it does not dial that address again for 5 s (<c>retry-gate-closed-for</c>).
    /// </summary>
    public async Task WaitListeningAsync(IReadOnlyList<uint> seeds, CancellationToken cancel)
    {
        if (settings.ProbeAside is not { } ask) return;
        long started = time.GetTimestamp();
        uint[] waited = [.. seeds.Where(node => node != settings.Node)];
        while (true)
        {
            Probe?[] answers = await AskAllAsync(ask, waited, cancel).ConfigureAwait(false);
            waited = [.. answers.OfType<Probe>().Where(probe => !probe.Listens).Select(probe => probe.Sender.Node)];
            if (waited.Length == 0 || time.GetElapsedTime(started) >= Patience) return;
            await Task.Delay(ListenPause, time, cancel).ConfigureAwait(false);
        }
    }

    private static Task<Probe?[]> AskAllAsync(Func<uint, CancellationToken, Task<byte[]>> ask, IEnumerable<uint> nodes, CancellationToken cancel) =>
        Task.WhenAll(nodes.Select(node => AskAsync(ask, node, AskTimeout, cancel)));

    private static bool IsUp(Probe probe) => probe.Members.Contains(probe.Sender);

    /// <summary>What a node says of the cluster, by <see cref="NodeSettings.ProbeAside"/>; null if it is away or does not answer in time.</summary>
    public static async Task<Probe?> AskAsync(
        Func<uint, CancellationToken, Task<byte[]>> ask, uint node, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            Probe probe = Probe.Parser.ParseFrom(await ask(node, limit.Token).ConfigureAwait(false));
            return probe.Sender?.Node == node ? probe : null;
        }
        catch (Exception) when (!cancel.IsCancellationRequested)
        {
            // Whatever the error is, the node is not up yet.
            return null;
        }
    }
}
