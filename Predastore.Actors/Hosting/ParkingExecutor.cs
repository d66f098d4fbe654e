using Akka.Configuration;
using Akka.Dispatch;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Runs the actors of one dispatcher on threads that sleep as soon as nothing is left to do. Akka's own thread pools try again for a while, some fifty
/// times for each message. The threads do not belong to the pool of .NET, so heartbeats get through while requests keep that busy. HOCON names this class
/// as <c>executor</c>, and the number of threads as <c>threads</c>.
/// </summary>
internal sealed class ParkingExecutor(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id) => new Service(id, Config.GetInt("threads", 1));

    private sealed class Service : ExecutorService
    {
        private readonly ParkingQueue<IRunnable> _work = new();

        public Service(string id, int threads)
            : base(id)
        {
            for (int i = 0; i < threads; i++)
                new Thread(Run) { IsBackground = true, Name = id[(id.LastIndexOf('.') + 1)..] }.Start();
        }

        public override void Execute(IRunnable run)
        {
            if (!_work.TryAdd(run))
                throw new RejectedExecutionException($"{Id} has ended");
        }

        public override void Shutdown() => _work.End();

        private void Run()
        {
            while (_work.Wait())
            {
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
