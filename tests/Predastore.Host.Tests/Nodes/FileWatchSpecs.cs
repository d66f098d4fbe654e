using Predastore.Host.Files;

namespace Predastore.Host.Tests.Nodes;

public sealed class FileWatchSpecs
{
    [Fact]
    public void Change_before_the_watch_began_should_be_read_once()
    {
        var watch = new CountingWatch();

        watch.Look();
        watch.Look();

        Assert.Equal([false], watch.Reads);
    }

    private sealed class CountingWatch() : FileWatch("a file", [typeof(FileWatchSpecs).Assembly.Location], often: false)
    {
        public List<bool> Reads { get; } = [];

        protected override void Renew() => Reads.Add(HasSeenChange);
    }
}
