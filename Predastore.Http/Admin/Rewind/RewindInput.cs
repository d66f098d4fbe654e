using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>Validates the requests of the rewind actions. Every member throws <see cref="AdminException"/>.</summary>
public static class RewindInput
{
    private const int KeysMax = 100, PrincipalCharsMax = 2048;
    internal const string BadCursor = "The cursor is not valid. Send the value of 'next' from the previous response.";

    /// <summary>The kinds of incidents.</summary>
    internal static readonly Dictionary<string, PastCause[]> Kinds = new()
    {
        ["deleted"] = [PastCause.Deleted, PastCause.Expired, PastCause.DeleteMarker],
        ["overwritten"] = [PastCause.Overwritten, PastCause.NewVersion],
        ["updated"] = [PastCause.Updated],
        ["renamed"] = [PastCause.Renamed],
    };

    /// <summary>The setting that a change asks for. What the change does not mention stays, above all the lock.</summary>
    public static RewindWindow ApplyTo(this RewindChange change, RewindWindow current, RewindWindow inherited)
    {
        if (change.Inherit != change is { KeepSeconds: null, Locked: null })
            throw Invalid("Specify a setting with --keep, --lock or --unlock, or else --inherit.");
        if (change.Inherit)
            return change.Default ? throw Invalid("--inherit applies to a bucket, not to the default.") : inherited;
        var next = new RewindWindow(change.KeepSeconds ?? current.KeepSeconds, change.Locked ?? current.Locked);
        if (next.KeepSeconds < 0 || next.KeepSeconds > RewindSetting.SecondsMax)
            throw Invalid($"The window must be between 0 and {DurationText.Format(RewindSetting.SecondsMax)}.");
        if (next is not { KeepSeconds: 0, Locked: true })
            return next;
        throw Invalid(change.Locked is null
            ? "The window is locked. To turn rewind off, add --unlock."
            : "A lock needs a window, such as --keep 7d.");
    }

    internal static AdminException Invalid(string message) => new(AdminFault.Invalid, message);

    internal static bool IsNow(string? at)
        => at is not null && DurationText.TryParse(at, out TimeSpan age) && age == TimeSpan.Zero;

    /// <summary>The restore, without its bucket ID and its documents. For <c>0s</c> its point lies after all changes.</summary>
    internal static async Task<StartRestore> RestoreAsync(
        RewindRestoreRequest request, TimeProvider time, CancellationToken cancel)
    {
        if (ProblemOf(request) is { } problem)
            throw Invalid(problem);
        var start = new StartRestore
        {
            Point = new RewindPoint(),
            Mode = request switch
            {
                { Deleted: true } => RestoreMode.Undelete,
                { Exact: true } or { Incident: not null } => RestoreMode.Exact,
                _ => RestoreMode.KeepNew,
            },
            Prefix = Prefix(request.Prefix),
            Keys = { (request.Keys ?? []).Distinct().Select(Prefix) },
            To = request.To ?? "",
            AllowUnverified = request.AllowUnverified,
            PlannedIndex = request.PlannedChange ?? 0,
            KeepSettings = request.KeepSettings,
        };
        if (request.Incident is { } incident)
        {
            start.Point.BeforeChange = incident.FirstChange;
            start.Incident = new IncidentScope
            {
                FirstChange = incident.FirstChange,
                LastChange = incident.LastChange,
                Principal = incident.Principal,
                Causes = { Kinds.GetValueOrDefault(incident.Kind ?? "", []) },
            };
        }

        if (IsNow(request.At))
            start.Point.BeforeChange = ulong.MaxValue;
        else if (request.At is not null)
            start.Point.Second = await SecondAsync(request.At, time, cancel);
        if (request.BeforeChange is { } change)
            start.Point.BeforeChange = change;
        return start;
    }

    /// <summary>The Unix second of an age or a timestamp, rounded down.</summary>
    internal static async Task<long> SecondAsync(string text, TimeProvider time, CancellationToken cancel)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (DurationText.TryParse(text, out TimeSpan age))
        {
            if (age > TimeSpan.Zero)
                return (now - age).ToUnixTimeSeconds();

            // The start of the current second would leave out writes that the caller has already made.
            await Task.Delay(TimeSpan.FromSeconds(1.1) - TimeSpan.FromMilliseconds(now.Millisecond), time, cancel);
            return time.GetUtcNow().ToUnixTimeSeconds();
        }

        if (!TimeText.TryParse(text, out DateTimeOffset at))
            throw Invalid($"--at {text} is not valid. Specify an age like 10m or 1h30m, or {TimeText.Syntax}.");
        return at <= now ? at.ToUnixTimeSeconds() : throw Invalid(
            $"{TimeText.Format(at)} is in the future: the server's time is {TimeText.Format(now)}. "
            + "A time without a zone is UTC.");
    }

    internal static ulong BucketId(string text)
        => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id > 0
            ? id
            : throw Invalid($"'{text}' is not a bucket ID. 's3d admin rewind status' shows the IDs.");

    /// <summary>A key, or the start of one.</summary>
    internal static string Prefix(string? text) => Encoding.UTF8.GetByteCount(text ??= "") <= ResourceName.KeyBytesMax
        ? text
        : throw Invalid($"A key or prefix has at most {ResourceName.KeyBytesMax} bytes.");

    internal static ByteString Cursor(string? text)
        => Base64.IsValid(text ??= "") ? ByteString.FromBase64(text) : throw Invalid(BadCursor);

    private static string? ProblemOf(RewindRestoreRequest request) => request switch
    {
        { Incident: not null } and not { At: null, BeforeChange: null, Deleted: false, Exact: false }
            => "An incident says what to restore, so it cannot be combined with a time, a change number, deleted or exact.",
        { Incident: { } one } when one is not { FirstChange: > 0, Principal.Length: <= PrincipalCharsMax }
            || one.LastChange < one.FirstChange
            => "An incident needs its first change, its last change and its principal, as 's3d admin rewind log' shows them.",
        { Incident.Kind: { } kind } when !Kinds.ContainsKey(kind)
            => $"The kind of an incident is one of: {string.Join(", ", Kinds.Keys)}.",
        { At: null, BeforeChange: null, Deleted: false, Incident: null }
            => "Specify what to restore: --deleted for everything that was deleted, --at for a time like 10m, "
                + "or --before-change for a change number from 's3d admin rewind log'.",
        { At: not null, BeforeChange: not null } => "Specify either --at or --before-change.",
        { BeforeChange: 0 } => "0 is not a change number. 's3d admin rewind log' shows the change numbers.",
        { Deleted: true, Exact: true } => "--deleted never removes objects, so it cannot be combined with --exact.",
        { Keys: not null, Prefix.Length: > 0 } => "Specify either keys or a prefix.",
        { Keys: { } keys } when keys.Count is 0 or > KeysMax || keys.Any(string.IsNullOrEmpty)
            => $"Specify 1 to {KeysMax} keys, none of them empty. For more keys, use a prefix.",
        { To: { } to } when !ResourceName.IsValidBucket(to) || ReservedBuckets.Has(to)
            => $"'{to}' is not a valid name for a new bucket. Use 3 to 63 lower-case letters, digits, hyphens and dots, "
                + "and no reserved prefix or suffix such as -s3alias.",
        _ => null,
    };
}
