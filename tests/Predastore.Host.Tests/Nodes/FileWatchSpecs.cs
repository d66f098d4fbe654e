using Predastore.Host.Files;

namespace Predastore.Host.Tests.Nodes;

public sealed class FileWatchSpecs
{
    [Fact]
    public void Change_before_the_watch_began_should_be_read_once()
    {
        int reads = 0;
        FileWatch watch = new FileWatch("a file", [typeof(FileWatchSpecs).Assembly.Location], () => reads++).FromUnknown();

        watch.Look();
        watch.Look();

        Assert.Equal((1, false), (reads, watch.HasSeenChange));
    }
}
