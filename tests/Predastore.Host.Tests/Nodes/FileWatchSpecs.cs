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

    [Fact]
    public void Refused_files_should_be_read_until_they_are_accepted_and_each_reason_logged_once()
    {
        var watch = new CountingWatch();

        foreach (string? refusal in new[] { "permissions", "permissions", "a missing key", null, null })
        {
            watch.Refusal = refusal;
            watch.Look();
        }

        Assert.Equal(4, watch.Reads.Count);
        Assert.Equal(["permissions", "a missing key"], watch.Logged);
    }

    private sealed class CountingWatch() : FileWatch("a file", [typeof(FileWatchSpecs).Assembly.Location], often: false)
    {
        public List<bool> Reads { get; } = [];

        public List<string> Logged { get; } = [];

        public string? Refusal { get; set; }

        protected override void Renew()
        {
            Reads.Add(HasSeenChange);
            if (Refusal is not null && Refuse(Refusal))
                Logged.Add(Refusal);
        }
    }
}
