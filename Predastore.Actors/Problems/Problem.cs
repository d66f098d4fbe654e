using System.Text.Json.Serialization;

namespace Predastore.Actors.Problems;

/// <summary>Something that is wrong. Its code and its subject identify it for as long as it lasts.</summary>
/// <param name="Code">Its kind, such as <c>disk-failed</c>. Codes never change, and later versions add some.</param>
/// <param name="Severity"><c>notice</c>, <c>warning</c>, <c>degraded</c>, <c>critical</c> or <c>down</c>.</param>
/// <param name="Subject">What has the problem, such as <c>host2:/mnt/disk2</c>.</param>
/// <param name="Message">What is wrong.</param>
/// <param name="Command">The command to run next.</param>
public sealed record Problem(string Code, string Severity, string Subject, string Message, string Command)
{
    /// <summary>What to do about a problem of this kind.</summary>
    public string Advice { get; init; } = "";

    /// <summary>The node that has the problem; null if the whole cluster has it.</summary>
    public uint? Node { get; init; }

    /// <summary>The code of the problem that explains this one; null if none does. Only the cause sends an alert.</summary>
    public string? Cause { get; init; }

    /// <summary>How many things it affects, if each further one deserves an alert; else 0.</summary>
    [JsonIgnore]
    public ulong Extent { get; init; }

    /// <summary>When it was first seen; null from older versions.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>It sends no alert until then, unless it gets worse; null if it is not acknowledged.</summary>
    public DateTimeOffset? AcknowledgedUntil { get; init; }
}
