using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// Finds unexpected exceptions in what nodes print. A node prints a stack trace only for an exception that its code does not
/// expect, also in a background job. Each harness has one check, and asserts it when it is disposed. Thread-safe.
/// </summary>
public sealed partial class LogCheck
{
    private const int FindingsMax = 5;

    private readonly ConcurrentQueue<string> _findings = [], _expected = [];

    /// <summary>Allows later lines that match a regular expression, because the test injects that fault.</summary>
    public void Expect(string pattern) => _expected.Enqueue(pattern);

    /// <summary>For a test that breaks, fills or removes a disk: allows I/O errors, and a journal that gives up.</summary>
    public void ExpectDiskErrors() => Expect(
        @"System\.IO\.\w+Exception|Shards\.(Disk|Segments)\.\w+Exception"
        + "|(DiskAbsent|Identity|UnauthorizedAccess|StateLost|JournalDamaged)Exception"
        + @"|RaftActor: .*persistenceId.*(Timeout|Canceled|OpenCircuit)Exception|OneForOneStrategy: ");

    public void Read(string line)
    {
        if (_findings.Count < FindingsMax && (Defect().IsMatch(line)
            || (StackTrace().IsMatch(line) && !_expected.Any(pattern => Regex.IsMatch(line, pattern)))))
            _findings.Enqueue(line);
    }

    /// <summary>Fails with what was found since the last call.</summary>
    public void AssertClean()
    {
        List<string> lines = [];
        while (_findings.TryDequeue(out string? line))
            lines.Add(line);
        Assert.True(lines.Count == 0, $"s3d reported an unexpected exception:\n{string.Join('\n', lines)}");
    }

    // Debug output has the stack traces of expected exceptions too. Akka's supervisor logs a crashed actor without one, and
    // that is also how a broken connection ends, and how the replica moves to another disk.
    [GeneratedRegex(@"^\S+Z (info|warn|error|fatal) .*\.\w*Exception\b.*   at |^Unhandled exception|^Process terminated"
        + @"|Z warn .*OneForOneStrategy: (?!the metadata moves|.*(akka\.tls:|ssociat|transport))")]
    private static partial Regex StackTrace();

    // No fault explains these, even if a handler has kept only the message. The last line is glibc's, before it aborts.
    [GeneratedRegex("Object reference not set|Index was out|Unable to cast object|Specified cast is not valid"
        + "|was not present in the dictionary|Sequence contains (no|more)|Nullable object must have|Collection was modified"
        + "|Value cannot be null|Attempted to divide by zero|same key has already been added|non-concurrent collections"
        + @"|^(double free|free\(\): |malloc\(\): |corrupted )")]
    private static partial Regex Defect();
}
