using System.Diagnostics.Metrics;
using System.IO.Compression;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Host.Client;
using Predastore.Host.Features.Support;
using Predastore.Http.Admin;
using Predastore.Shards.Metrics;
using Predastore.Testing;

namespace Predastore.Host.Tests.Support;

public sealed partial class RedactionSpecs : IDisposable
{
    private const string Key = "payroll/secret-plan.pdf", Time = "2000-01-01T00:00:00.000Z ";

    private static readonly KnownNames Names = new(["scrub of storage 1"]);

    private readonly RecentLog _log = new(new FakeTimeProvider());

    private string[] Lines => _log.ToText(Names).Split('\n')[1..^1];

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Log_should_keep_fixed_words_numbers_known_names_and_reasons()
    {
        Failed(_log.CreateLogger("Predastore.Area.Worker"), null, "scrub of storage 1", 1.26, $"{Key}: Broken pipe", Key);
        Assert.Equal(
            [$"{Time}Warning Worker: scrub of storage 1 failed after 1.3 s: <withheld, mentions: Broken pipe> <withheld>"],
            Lines);
    }

    [Fact]
    public void Exception_should_keep_its_types_and_its_stack()
    {
        Exception error = Assert.Throws<IOException>(void () => throw new IOException(Key, new FileNotFoundException(Key, Key)));
        Failed(_log.CreateLogger("Predastore.Worker"), error, "", 0, "", new Uri($"https://example.com/{Key}"));

        Assert.Contains("  System.IO.FileNotFoundException (0x80070002): <withheld>", Lines);
        Assert.Contains(Lines, line => line.Contains(nameof(Exception_should_keep_its_types_and_its_stack)));
        Assert.DoesNotContain(Lines, line => line.Contains("payroll"));
    }

    [Fact]
    public void Template_that_may_not_be_a_constant_should_be_withheld()
    {
#pragma warning disable CA1848, CA2254 // This is the mistake that must not leak.
        _log.CreateLogger("Predastore.Worker").LogError($"Cannot read {Key}");
#pragma warning restore CA1848, CA2254
        Failed(_log.CreateLogger("Library.Client"), null, "", 0, "", "");
        foreach (string? template in (string?[])[null, "Disk {1} lacks {0}"])
            _log.CreateLogger("Actor").Log(LogLevel.Error, 0, new ActorLine(Key, template, [Key, 4], null), null, (_, _) => Key);

        Assert.Equal(
            [
                "Error Worker: <withheld>", "Warning Client: <withheld>", "Error Actor: <withheld>",
                "Error Actor: Disk 4 lacks <withheld>",
            ],
            Lines.Select(line => line[Time.Length..]));
    }

    // Nothing can tell at run time whether the template of an actor was interpolated.
    [Fact]
    public void Actors_should_log_only_with_constant_templates()
    {
        string actors = Path.Combine(Checkout.Root, "Predastore.Actors");
        string[] calls = [.. Directory.EnumerateFiles(actors, "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => ActorLogCall().Matches(File.ReadAllText(file))).Select(call => call.Value)];

        Assert.True(calls.Length > 40, "the calls were found");
        Assert.All(calls, call => Assert.Matches("""^[^"$]*"[^"]*"(\s*[+:]\s*"[^"]*")*\s*[,)]""", call));
    }

    [Fact]
    public void Flood_should_not_push_out_a_rare_line()
    {
        ILogger log = _log.CreateLogger("Predastore.Worker");
        Counted(log, -1);
        for (int number = 0; number < 3 * RecentLog.LinesMax; number++)
            Failed(log, null, "", number, "", "");

        Assert.Equal((RecentLog.LinesMax, $"{Time}Information Worker: Counted -1"), (Lines.Length, Lines[0]));
        Assert.Contains("after 2999.0 s", Lines[^1]);
    }

    [Fact]
    public void Status_should_show_only_the_listed_texts()
    {
        JsonTypeInfo<JobStatus> form = ClusterStatusJson.Default.JobStatus;
        var job = new JobStatus("scrub of storage 1", "leader", "failing", Key, 3, 1, $"{Key} timed out", DateTime.UtcNow);

        Assert.Equal(
            job with { Progress = "<withheld>", LastFault = "<withheld, mentions: timed out>" },
            System.Text.Json.JsonSerializer.Deserialize(RedactedJson.Of(job, form, Names), form));
    }

    [Fact]
    public void Metrics_should_number_the_labels_that_users_name()
    {
        var meters = new NodeMeters();
        using Meter meter = meters.Create("Test"), other = new NodeMeters().Create("Test");
        meter.CreateObservableGauge(
            "test.size", () => new Measurement<long>(7, new("bucket", Key), new("storage", 2U), new("state", "ok")));
        meter.CreateObservableGauge<long>("test.broken", long () => throw new IOException(Key));
        other.CreateObservableGauge("test.foreign", () => 1);

        string text = new RedactedMetrics(Names).Read(meters);
        Assert.Equal(
            ["""test.size{bucket="<withheld 1>",storage="2",state="ok"} 7"""],
            text.Split('\n').Where(line => line.StartsWith("test")));
        Assert.Contains("1 metrics could not be read", text);
        Assert.DoesNotContain("payroll", text);
    }

    [Fact]
    public void Archive_should_take_no_path_from_a_server()
    {
        var archive = new SupportArchive(DateTimeOffset.UnixEpoch);
        archive.Add("node-1", new Http.Admin.Support.SupportPart([new("../../.bashrc", "x"), new("log.txt", "y")], [], []));

        using var zip = new ZipArchive(new MemoryStream(archive.ToBytes()));
        Assert.Equal(["s3d-support/README.txt", "s3d-support/node-1/log.txt"], zip.Entries.Select(entry => entry.FullName));
        Assert.Equal(["node-1: files with invalid names"], archive.Missing);
    }

    private static void Failed(ILogger log, Exception? error, string job, double seconds, string why, object what)
        => LoggerMessage.Define<string, double, string, object>(
            LogLevel.Warning, 1, "{Job} failed after {Seconds:0.0} s: {Why} {What}")(log, job, seconds, why, what, error);

    private static void Counted(ILogger log, int count)
        => LoggerMessage.Define<int>(LogLevel.Information, 2, "Counted {Count}")(log, count, null);

    [GeneratedRegex(@"(?s)(\b_?log|GetLogger\(\)|System\.Log)\.(Info|Warning|Error|Log)\((?!level, ActorEvent).*?\);\n")]
    private static partial Regex ActorLogCall();
}
