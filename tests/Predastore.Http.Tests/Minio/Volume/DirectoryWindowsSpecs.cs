using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class DirectoryWindowsSpecs : IDisposable
{
    private readonly ScratchDrives _files = new();

    public void Dispose() => _files.Dispose();

    // Only the windows of large directories are kept.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(300)]
    [InlineData(2000)]
    [InlineData(2001)]
    public void Kept_windows_should_give_each_entry_once_until_the_directory_changes(int windowEntries)
    {
        string[] names = [.. Enumerable.Range(0, 1000).Select(number => $"{number:d3}")];
        foreach (string name in names)
            Directory.CreateDirectory(_files[name]);
        var windows = new DirectoryWindows(windowEntries);

        Rounds.Check(6, random =>
        {
            int first = random.Pick(0, 149, 150, 999, random.Next(1000)), count = random.Pick(2, 301, 2000);
            Assert.Equal(
                names[first..].SelectMany(name => new[] { name, $"{name}/" }).Take(count), From(names[first], 1).Take(count));
        });

        Assert.Equal(["999", "999/"], From("999", 1));
        Directory.CreateDirectory(_files["new"]);
        Assert.Equal(["999", "999/"], From("999", 1));
        Assert.Equal(["999", "999/", "new", "new/"], From("999", 2));

        IEnumerable<string> From(string name, long modified)
            => windows.From(_files[""], modified, new DirectoryEntry(name, false)).Select(entry => entry.Label);
    }
}
