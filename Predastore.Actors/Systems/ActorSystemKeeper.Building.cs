using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Hosting.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Predastore.Actors.Hosting;
using Predastore.Actors.Topology;
using Predastore.Shards;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Predastore.Actors.Systems;

public sealed partial class ActorSystemKeeper
{
    // If a system ends soon after it was built, wait longer before each next one, so that peers that refuse it are not flooded.
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HealthyAfter = TimeSpan.FromSeconds(30);

    // Far longer than joining takes, because a new system interrupts the metadata replica, which also works without membership. If a cluster is
    // running and does not admit us, our connections are broken: rebuild instead of waiting.
    private static readonly TimeSpan JoinPatience = TimeSpan.FromSeconds(30);
    private TimeSpan RunningPatience => TimeSpan.FromSeconds(_settings.Timing == TimingProfile.Development ? 6 : 15);

    private async Task KeepAsync(Built built)
    {
        TimeSpan backoff = BackoffMin, patience = RunningPatience;
        while (true)
        {
            long since = _time.GetTimestamp();

            // StopAsync may have begun before it could see a system that was just built.
            if (_stopping.IsCancellationRequested) _ = CoordinatedShutdown.Get(built.System).Run(CoordinatedShutdown.ClrExitReason.Instance);

            // The second wait ends when a stop is cut short, because nobody ends the system then.
            Task ended = Task.WhenAny(built.System.WhenTerminated, Task.Delay(Timeout.InfiniteTimeSpan, _cut.Token));
            if (await IsLeftOutAsync(built.System, ended, patience))
            {
                // The seeds may have ended since, and other nodes may be up now.
                Log.NotJoined(_log, Node, Incarnation);
                patience = ExponentialBackoff.Next(patience, RunningPatience, JoinPatience);
                await built.System.Terminate();
            }
            else
            {
                patience = RunningPatience;
            }

            await ended;
            if (_stopping.IsCancellationRequested) break;

            Log.SystemEnded(_log, Node, Incarnation, CoordinatedShutdown.Get(built.System).ShutdownReason?.GetType().Name ?? "unknown");
            await ReleaseAsync(built);
            if (_time.GetElapsedTime(since) > HealthyAfter) backoff = BackoffMin;
            if (await RebuildAsync(backoff) is not { } next) return;
            built = next;
            backoff = Longer(backoff);
        }

        await built.System.WhenTerminated.WaitAsync(StopGrace).ContinueWith(static _ => { }, TaskScheduler.Default);
        await ReleaseAsync(built);
    }

    // True if a system has not joined though it had the time to; false once it has, or has ended, or the node stops.
    private async Task<bool> IsLeftOutAsync(ActorSystem system, Task ended, TimeSpan patience)
    {
        long since = _time.GetTimestamp();
        try
        {
            bool isLast;
            do
            {
                TimeSpan left = JoinPatience - _time.GetElapsedTime(since);
                isLast = left <= patience;

                // Asking for a running cluster takes time as well, so the rest may be negative. A negative delay would end the keeper, and the node
                // would never rejoin.
                if (left < TimeSpan.Zero) left = TimeSpan.Zero;
                if (await Task.WhenAny(ended, Task.Delay(isLast ? left : patience, _time, _stopping.Token)) == ended || _stopping.IsCancellationRequested)
                    return false;
                if (IsUp) return false;
            }
            while (!isLast && (IsWelcomed(system) || (await _seeds.RunningAsync(_stopping.Token)).Count == 0));
            return !IsUp;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // Such a system has working connections, and waits until all members know it. If it ended, the cluster would admit nobody until it
    // has removed it. The other nodes that start at that time would then give up too.
    private static bool IsWelcomed(ActorSystem system) => !system.WhenTerminated.IsCompleted
        && Cluster.Get(system).SelfMember.Status is MemberStatus.Joining or MemberStatus.WeaklyUp;

    /// <summary>Tries until it works or the node stops; null then.</summary>
    private async Task<Built?> RebuildAsync(TimeSpan backoff)
    {
        while (true)
        {
            try
            {
                await Task.Delay(backoff, _time, _stopping.Token);
                return await BuildAsync(_stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return null;
            }
            catch (Exception e)
            {
                Log.RebuildFailed(_log, Node, e);
                backoff = Longer(backoff);
            }
        }
    }

    private static TimeSpan Longer(TimeSpan backoff) => ExponentialBackoff.Next(backoff, BackoffMin, BackoffMax);

    // A system whose stop was cut short is left to die alone for this long.
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(1);

    private async Task<Built> BuildAsync(CancellationToken cancellation)
    {
        if (_settings.Trust is not null) await RequirePortAsync(cancellation);
        IReadOnlyList<uint> seeds = await _seeds.FindAsync(cancellation);
        ServiceProvider services = Services();
        ActorSystem? system = null;
        try
        {
            system = services.GetRequiredService<ActorSystem>();
            var built = new Built(services, system);
            int incarnation = Interlocked.Increment(ref _incarnation);
            lock (_lock) _built = built;

            // No request begins on a system that is going down.
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "mark-down", () =>
            {
                MarkDown();
                return Task.FromResult(Akka.Done.Instance);
            });
            foreach (IHostedService hosted in services.GetServices<IHostedService>()) await hosted.StartAsync(cancellation);
            system.ActorOf(QuarantineWatch.Props(_settings), "quarantine-watch");
            Cluster.Get(system).RegisterOnMemberUp(() => MarkUp(built));
            Log.SystemBuilt(_log, Node, incarnation, _settings.Address);
            _ = JoinAsync(system, seeds);
            return built;
        }
        catch
        {
            if (system is not null) await system.Terminate();
            await services.DisposeAsync();
            lock (_lock) _built = null;
            throw;
        }
    }

    private async Task JoinAsync(ActorSystem system, IReadOnlyList<uint> seeds)
    {
        try
        {
            await _seeds.WaitListeningAsync(seeds, _stopping.Token);
            Cluster.Get(system).JoinSeedNodes(seeds.Select(_settings.AkkaAddress));
        }
        catch (OperationCanceledException)
        {
            // The node is stopping, so it does not need to join.
        }
    }

    private ServiceProvider Services()
    {
        var services = new ServiceCollection();
        services.AddSingleton(_loggers);
        services.AddLogging();
        services.AddSingleton<IHostApplicationLifetime>(new NoLifetime());
        services.AddAkka(NodeConfiguration.SystemName, (builder, _) =>
        {
            builder.AddSetup(new LoggerFactorySetup(_loggers));
            builder.WithPredastoreNode(_settings);
            // Last, because these values replace those of the files.
            builder.ConfigureLoggers(loggers =>
            {
                loggers.ClearLoggers();
                loggers.AddLogger<ActorLog>();
                if (_loggers.CreateLogger(nameof(Akka)).IsEnabled(LogLevel.Trace))
                    loggers.LogLevel = Akka.Event.LogLevel.DebugLevel;
            });
            builder.AddHocon($"akka.stdout-logger-class = \"{typeof(EndingLog).AssemblyQualifiedName}\"", HoconAddMode.Prepend);
            // The topology actor starts before every other actor of the node.
            builder.WithActors((system, _) => system.ActorOf(TopologyActor.Props(_topology), TopologyActor.Name));
            _compose(builder);
        });
        return services.BuildServiceProvider();
    }

    /// <summary>
    /// Checks whether the port is free before the actor system is built. Otherwise the system would fail half-built with a stack trace, and leave
    /// behind what it had started.
    /// </summary>
    private async Task RequirePortAsync(CancellationToken cancellation)
    {
        try
        {
            var listener = new TcpListener(await _settings.ListenAtAsync(cancellation));
            listener.Start();
            listener.Stop();
        }
        catch (SocketException e)
        {
            ControlAddress bind = _settings.Address with { Host = _settings.BindHost ?? _settings.Address.Host };
            throw new IOException($"cannot listen on {bind} (cluster control port): {e.Message}", e);
        }
    }

    private async Task ReleaseAsync(Built built)
    {
        MarkDown();
        lock (_lock)
        {
            if (_built == built) _built = null;
        }

        _topology.Forget();
        await built.Services.DisposeAsync();
    }

    private void MarkUp(Built built)
    {
        lock (_lock)
        {
            if (_built != built || built.GoingDown) return;
            _isUp = true;
        }

        Log.NodeUp(_log, Node, Incarnation);
    }

    private void MarkDown()
    {
        lock (_lock)
        {
            if (_built is { } built) built.GoingDown = true;
            _isUp = false;
        }
    }

    private sealed class Built(ServiceProvider services, ActorSystem system)
    {
        public ServiceProvider Services { get; } = services;

        public ActorSystem System { get; } = system;

        public bool GoingDown { get; set; }
    }

    /// <summary>The end of one actor system is not the end of the program.</summary>
    private sealed class NoLifetime : IHostApplicationLifetime
    {
        public CancellationToken ApplicationStarted => CancellationToken.None;

        public CancellationToken ApplicationStopping => CancellationToken.None;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication()
        {
        }
    }
}
