using Akka.Actor;
using Akka.Event;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Client;

/// <summary>
/// Publishes ring and storage ids to this process. It reads them again within seconds after the node's replica has applied a change. A node
/// without one has to ask each time.
/// </summary>
public sealed class ClusterWatch : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(300);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ulong _epoch;
    private MetadataNews? _followed;

    // A new cluster gets its feature level as soon as all nodes have come: a gate without a replica hears of it here.
    private int _earlyReads = 30;
    private long _reads;

    /// <summary>Creates the actor.</summary>
    public ClusterWatch(IMetadata metadata, ClusterViewHolder holder, ITopology topology)
    {
        var reader = new ClusterReader(metadata, TimeProvider.System);
        IActorRef self = Self;
        holder.Refresh = () =>
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            self.Tell(new Read(done), ActorRefs.NoSender);
            return done.Task;
        };
        ReceiveAsync<Read>(async read =>
        {
            try
            {
                TimeSpan next = await FollowAsync();
                Timers!.StartSingleTimer(Read.Instance, Read.Instance, StartupPolling.Pause(_reads++, next));
            }
            finally
            {
                read.Done?.SetResult();
            }
        });

        // Returns the pause before the next read.
        async Task<TimeSpan> FollowAsync()
        {
            MetadataNews? news = metadata.News;
            if (news is not null && news == _followed)
                return ReadInterval;
            try
            {
                if (await reader.ReadAsync(holder.Current, CancellationToken.None) is not { } view)
                    return RetryInterval;
                Publish(view, holder, topology);
                if (view.FeatureLevel != FeatureLevels.Max && (_reads < StartupPolling.QuickAttempts || --_earlyReads > 0))
                    return RetryInterval;
                _followed = news;
                return ReadInterval;
            }
            catch (StoreException error)
            {
                _log.Debug("Could not read the ring and the disk list: {0}", error.Message);
                return RetryInterval;
            }
        }
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Props of the actor.</summary>
    public static Props Props(IMetadata metadata, ClusterViewHolder holder, ITopology topology)
        => Akka.Actor.Props.Create(() => new ClusterWatch(metadata, holder, topology));

    /// <inheritdoc/>
    protected override void PreStart() => Self.Tell(Read.Instance);

    private void Publish(ClusterView view, ClusterViewHolder holder, ITopology topology)
    {
        holder.Current = view;
        IReadOnlyDictionary<uint, uint> nodes = view.NodesOfStorages();
        if (nodes.Count != topology.View.StorageNodes.Count || nodes.Except(topology.View.StorageNodes).Any())
            topology.PlaceStorage(nodes);
        if (view.Epoch == _epoch)
            return;
        _epoch = view.Epoch;
        _log.Info("Ring epoch {0}: {1} over {2} disks", view.Epoch, view.Geometry, view.Ring.Members.Count);
    }

    private sealed record Read(TaskCompletionSource? Done) : INoSerializationVerificationNeeded
    {
        public static readonly Read Instance = new(Done: null);
    }
}
