using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Support;
using Predastore.Shards;

namespace Predastore.Host.Client;

/// <summary>The ZIP file of <c>s3d support</c>, with a page that says what it has and lacks. Not thread-safe.</summary>
internal sealed partial class SupportArchive(DateTimeOffset time)
{
    private const string Guide = """
        cluster/status.json     problems, nodes, versions, disks, jobs, space and replication
        cluster/history-*.json  the figures of the last day and the last 30 days
        cluster/problems.json   the problems of the last 30 days
        node-N/                 for each node: recent log lines, settings, metrics, host facts, and its own view of the status
        client.txt              the machine that wrote this archive

        The archive has the names and addresses of hosts, the paths of directories, and the serial numbers of drives.
        It has no secrets, no data, and no names of objects, buckets or users. <withheld> stands for text that could have them.
        The log of each node has its warnings and errors in full, under the same time.
        """;

    private readonly SortedDictionary<string, string> _files = new(StringComparer.Ordinal);
    private readonly List<string> _missing = [];

    public IReadOnlyList<string> Missing => _missing;

    public void Add(string name, string text) => _files[name] = text;

    public void Add(string directory, SupportPart part)
    {
        // The response of a server must not decide where the archive unpacks.
        foreach (SupportFile file in part.Files.Where(file => PlainName().IsMatch(file.Name)))
            Add($"{directory}/{file.Name}", file.Text);
        if (!part.Files.All(file => PlainName().IsMatch(file.Name)))
            Lacks(directory, "files with invalid names");
        foreach (string line in part.Missing)
            Lacks(directory, line);
    }

    public void Lacks(string directory, string what) => _missing.Add($"{directory}: {what}");

    public byte[] ToBytes()
    {
        string missing = _missing.Count == 0
            ? "Everything was collected."
            : string.Join("\n  ", _missing.Prepend("Not collected:"));
        Add("README.txt", $"Support archive of s3d {FeatureLevels.Version}, {TimeText.Format(time)}\n\n{missing}\n\n{Guide}\n");
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach ((string name, string text) in _files)
            {
                using Stream entry = zip.CreateEntry($"s3d-support/{name}").Open();
                entry.Write(Encoding.UTF8.GetBytes(text));
            }
        }

        return bytes.ToArray();
    }

    [GeneratedRegex(@"\A[a-z][a-z0-9-]*\.[a-z]+\z")]
    private static partial Regex PlainName();
}
