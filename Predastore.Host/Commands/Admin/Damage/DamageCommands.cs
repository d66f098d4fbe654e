using System.CommandLine;
using System.Text.Json;
using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Damage;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands.Admin.Damage;

/// <summary><c>s3d admin damage</c>. With <c>--json</c>, each verb prints one object for each line.</summary>
internal sealed class DamageCommands(CommandContext context)
{
    private const int ShownForConsentMax = 20;

    private static readonly DamageJson OneLine =
        new(new JsonSerializerOptions(DamageJson.Default.Options) { WriteIndented = false });

    private readonly Option<bool> _yes = CommonOptions.Yes();
    private readonly Option<string?> _at = RepositoryOptions.At();
    private readonly Option<string> _from = RepositoryOptions.Location("--from");
    private readonly SnapshotKeyOptions _keys = new(context, SnapshotKeyOptions.AfterRotation);
    private readonly Option<bool> _fromReplica =
        CommonOptions.Switch("--from-replica", "Read the data from the standby site, or from a replication target.");

    public static Command Create(CommandContext context) => new DamageCommands(context).Create();

    private Command Create()
    {
        _from.Required = false;
        Command restore = AdminDialog.Command(
            context, "restore", DamageActions.Restore, [_from, _at, _keys.Files, _keys.Passphrase, _fromReplica], RestoreAsync);
        restore.Description = "Restore the data of lost objects from a backup or a replica. They keep their version IDs.";
        return new Command("damage", "List damaged and lost objects, and restore lost ones or give them up.")
        {
            AdminDialog.Command(context, "list", DamageActions.List, [], ListAsync),
            restore,
            AdminDialog.Command(context, "give-up", DamageActions.GiveUp, [_yes], GiveUpAsync),
        };
    }

    private async Task<ExitCode> ListAsync(
        StatusTarget cluster, bool isJson, DamageQuery query, ParseResult flags, CancellationToken cancel)
    {
        (Dictionary<string, long> counts, string? next) = ([], null);
        await foreach (DamagePage page in new DamageClient(cluster, context.Time).PagesAsync(query, cancel))
        {
            next = page.Next;
            foreach (DamagedObject item in page.Objects)
            {
                counts[item.State] = counts.GetValueOrDefault(item.State) + 1;
                context.Out.WriteLine(isJson ? JsonSerializer.Serialize(item, OneLine.DamagedObject) : DamageLines.Of(item));
            }
        }

        TextWriter notes = isJson ? context.Error : context.Out;
        notes.WriteLine(counts.Count == 0 ? "No such object is known." : $"Listed: {DamageLines.Counts(counts)}.");
        if (next is not null)
            notes.WriteLine($"There may be more. To continue, add --after {next}");
        if (counts.ContainsKey(DamageWords.Unavailable))
            notes.WriteLine("Unavailable objects need a disk that is offline. 's3d status' names it.");
        if (counts.ContainsKey(DamageWords.Lost))
            notes.WriteLine(DamageLines.NextSteps);
        return ExitCode.Ok;
    }

    private async Task<ExitCode> RestoreAsync(
        StatusTarget cluster, bool isJson, ReplicaRestoreRequest request, ParseResult flags, CancellationToken cancel)
    {
        (string? location, string? at) = (flags.GetValue(_from), flags.GetValue(_at));
        if (location is null != flags.GetValue(_fromReplica) || (location is null && at is not null))
            throw new StartupException("give either --from REPOSITORY, with or without --at, or --from-replica", ExitCode.Usage);
        if (location is null && _keys.AreGiven(flags))
            throw new StartupException("--encryption-key-file and --passphrase-file need --from REPOSITORY", ExitCode.Usage);
        var client = new DamageClient(cluster, context.Time);
        DamageQuery lost = DamageClient.LostIn(request);
        if (location is null)
            return await FinishAsync(client.ChangeAsync(DamageActions.Restore, request, cancel));
        return (ExitCode)await RepositoryOptions.UseAsync(context, location, async repository =>
        {
            SnapshotManifest manifest = await repository.FindAsync(at, cancel);
            using MasterKeys? saved = await _keys.LoadAsync(flags, repository, manifest.Name, cluster, cancel);
            using var sender = new VersionSender(cluster, context.Time, saved);
            return await FinishAsync(
                LostObjectRestorer.RunAsync(sender, repository, manifest, client.ObjectsAsync(lost, cancel), cancel));
        }, cancel);

        // The list has the last word: a repair also repairs the copies of an object.
        async Task<ExitCode> FinishAsync(IAsyncEnumerable<DamageOutcome> outcomes)
        {
            await ShowAsync(outcomes, isJson);
            long left = await client.ObjectsAsync(lost, cancel).LongCountAsync(cancel);
            return left == 0 ? ExitCode.Ok : throw new StartupException(
                $"{Plural.Count(left, "object is", "objects are")} still lost; "
                + "try another source, or run 's3d admin damage give-up'",
                ExitCode.Failed);
        }
    }

    private async Task<ExitCode> GiveUpAsync(
        StatusTarget cluster, bool isJson, GiveUpRequest request, ParseResult flags, CancellationToken cancel)
    {
        if (request is { VersionId: not null, Key: null })
            throw new StartupException("--version-id needs --key", ExitCode.Usage);
        var client = new DamageClient(cluster, context.Time);
        (ulong seen, long count) = (0, 0);
        await foreach (DamagePage page in client.PagesAsync(DamageClient.LostIn(request), cancel))
        {
            seen = seen == 0 ? page.Seen : seen;
            foreach (DamagedObject item in page.Objects.Where(IsSelected))
            {
                if (++count <= ShownForConsentMax)
                    context.Error.WriteLine(DamageLines.Of(item));
            }
        }

        if (count > 0)
            await new Questions(context.In, context.Error).ConfirmAsync(Risk(count, request), flags.GetValue(_yes), cancel);
        IAsyncEnumerable<DamageOutcome> outcomes = count == 0 ? AsyncEnumerable.Empty<DamageOutcome>()
            : client.ChangeAsync(DamageActions.GiveUp, request with { Seen = seen }, cancel);
        return (await ShowAsync(outcomes, isJson)).ContainsKey(DamageWords.Skipped) ? ExitCode.Failed : ExitCode.Ok;

        bool IsSelected(DamagedObject item) => request.VersionId is null || item.VersionId == request.VersionId;
    }

    private static string Risk(long count, GiveUpRequest request) => $"""
        This gives up {Plural.Count(count, "lost object")} for good, with any parts that can still be read. Rewind cannot undo it.
        If you still have disks that were replaced, put them back first, one at a time: they may make the objects readable.
        Keep each disk that you take out for that until healing has finished, because it has shards of newer objects.
        Replicas and backups are not touched. Locked versions stay listed. An older version of a key becomes the current one.
        """ + (request.AbandonOfflineDisks ? "\nIf an offline disk returns, it will not bring these objects back." : "");

    private async Task<Dictionary<string, long>> ShowAsync(IAsyncEnumerable<DamageOutcome> outcomes, bool isJson)
    {
        Dictionary<string, long> counts = [];
        await foreach (DamageOutcome outcome in outcomes)
        {
            counts[outcome.Result] = counts.GetValueOrDefault(outcome.Result) + 1;
            context.Out.WriteLine(isJson ? JsonSerializer.Serialize(outcome, OneLine.DamageOutcome) : DamageLines.Of(outcome));
        }

        (isJson ? context.Error : context.Out).WriteLine(
            counts.Count == 0 ? "No such object is lost. Nothing was changed." : $"Done: {DamageLines.Counts(counts)}.");
        return counts;
    }
}
