using Akka.Configuration;
using Akka.Dispatch;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Runs the actors of one dispatcher on threads that sleep as soon as nothing is left to do. Akka's own thread pools try again for a while, some fifty
/// times for each message. The threads do not belong to the pool of .NET, so heartbeats get through while requests keep that busy. HOCON names this class
/// as <c>executor</c>, and the number of threads as <c>threads</c>. With <c>chains</c>, a thread itself runs the first actor that
/// its current actor sends to, and wakes no other thread for it. Such actors must never wait for each other.
/// </summary>
internal sealed class ParkingExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id)
        => new Service(id, Config.GetInt("threads", 1), Config.GetBoolean("chains", false));

    private sealed class Service : ExecutorService
    {
        // The service whose queue this thread reads next, until its current actor has added to that queue.
        [ThreadStatic]
        private static Service? s_returnsTo;

        private readonly ParkingQueue<IRunnable> _work = new();
        private readonly bool _chains;

        public Service(string id, int threads, bool chains)
            : base(id)
        {
            _chains = chains;
            for (int i = 0; i < threads; i++)
                new Thread(Run) { IsBackground = true, Name = id[(id.LastIndexOf('.') + 1)..] }.Start();
        }

        public override void Execute(IRunnable run)
        {
            bool isChained = s_returnsTo == this;
            if (isChained)
                s_returnsTo = null;
            if (!_work.TryAdd(run, wake: !isChained))
                throw new RejectedExecutionException($"{Id} has ended");
        }

        public override void Shutdown() => _work.End();

        private void Run()
        {
            while (_work.Wait())
            {
                s_returnsTo = _chains ? this : null;
                try
                {
                    if (_work.TryTake(static _ => true, out IRunnable? next))
                        next.Run();
                }
                catch (RejectedExecutionException)
                {
                    // A mailbox wants another turn while the actor system ends.
                }
            }
        }
    }
}
