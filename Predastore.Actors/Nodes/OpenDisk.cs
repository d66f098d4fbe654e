using Akka.Actor;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>A disk that is open, and its actors. For one caller at a time.</summary>
internal sealed class OpenDisk(SegmentStore store)
{
    private readonly List<IActorRef> _actors = [];

    /// <summary>What is open.</summary>
    public SegmentStore Store => store;

    /// <summary>Where the node has found it.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Who it was when it was opened.</summary>
    public Guid Uuid { get; init; }

    /// <summary>Names its file system; null until somebody has asked.</summary>
    public string? FileSystem { get; set; }

    /// <summary>Where all of its actors run; null before they do.</summary>
    public ActorSystem? System { get; private set; }

    /// <summary>Starts its actors, all or none of them: after an exception it can be tried again. Returns the first.</summary>
    /// <exception cref="InvalidActorNameException">An actor of that name has not ended.</exception>
    public IActorRef Start(ActorSystem system, params (string Name, Props Props)[] actors)
    {
        var started = new List<IActorRef>();
        try
        {
            foreach ((string name, Props props) in actors)
                started.Add(system.ActorOf(props, name));
        }
        catch
        {
            foreach (IActorRef actor in started)
                system.Stop(actor);
            throw;
        }

        _actors.Clear();
        _actors.AddRange(started);
        System = system;
        return started[0];
    }

    /// <summary>
    /// Stops its actors and waits until they have ended, however long the disk holds them up: before that, nobody else can have their
    /// names.
    /// </summary>
    public async Task StopAsync(CancellationToken cancel)
    {
        if (System is not { } system)
            return;
        Task<bool>[] ends = [.. _actors.Select(actor => actor.WatchAsync(cancel))];
        foreach (IActorRef actor in _actors)
            actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await Task.WhenAny(Task.WhenAll(ends), system.WhenTerminated).ConfigureAwait(false);
    }
}
