using System.Security.Cryptography;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands.Admin;

/// <summary>
/// <c>master-key rotate --save-to</c>. Its only state is the saved file, which holds the new key and then the old ones, so the
/// same command continues after any crash. Invariant: no node gets or loses a key that this file does not hold.
/// </summary>
/// <param name="calls">The cluster.</param>
/// <param name="copy">The operator's copy.</param>
/// <param name="hostKeys">The keys of this host.</param>
/// <param name="timeoutSeconds">For each step.</param>
internal sealed class KeyRotation(AdminCalls calls, KeyCopyFile copy, byte[][] hostKeys, double timeoutSeconds)
{
    // Members that switch refuse each other on the membership port for a few seconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private IReadOnlyList<KeyHolder> _nodes = [];
    private byte[][] _saved = [];

    public async Task<MasterKeyList> RunAsync(bool keepsOld)
    {
        string file = copy.Path;
        ClusterStatus status = await new StatusClient(calls.Context.Time).GetAsync(calls.Target, calls.Cancel);
        bool resumes = Path.Exists(file);
        try
        {
            _saved = resumes ? RawKeys.Split(await File.ReadAllBytesAsync(file, calls.Cancel)) : [];
            await (resumes ? CheckSavedAsync() : SaveAsync());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Refused($"cannot use {file}, so nothing was changed: {error.Message}");
        }

        string next = RawKeys.NameOf(_saved[0]);
        calls.Progress.WriteLine(resumes
            ? $"Continuing the rotation to master key {next} of {file}."
            : $"Saved the new master key {next} and the old one in {file}.");
        try
        {
            await SwitchAsync(next, status);
            return await FinishAsync(keepsOld);
        }
        catch (StartupException error)
        {
            throw new StartupException(
                $"{error.Message.TrimEnd('.')}. The rotation is not finished: keep {file}, and run the same command again",
                error.ExitCode);
        }
    }

    private static StartupException Refused(string message) => new(message, ExitCode.Refused);

    private async Task SaveAsync()
    {
        await SendAsync(null);
        await SendAsync(new KeyOrder(KeyStep.Check, []));
        if (_nodes.FirstOrDefault(node => !node.Accepted) is { } silent)
            throw Refused($"node {silent.Node} does not respond, so nothing was changed; start it, or remove it if it is lost");
        MasterKeyList list = await calls.RunAsync(MasterKeyActions.List);
        if (list.Keys.FirstOrDefault(key => key.State == MasterKeyStates.Former) is { } former)
            throw Refused($"the previous rotation still needs master key {former.Id}, so nothing was changed; try again later");
        IEnumerable<byte[]> old = hostKeys.OrderBy(key => !list.Keys.Any(known => known.Id == RawKeys.NameOf(key)));
        _saved = [RandomNumberGenerator.GetBytes(MasterKey.SizeBytes), .. old.Take(MasterKeys.KeysMax - 1)];
        PrivateFile.WriteNew(copy.Path, RawKeys.Join(_saved));
    }

    // A script that reuses the name of an earlier file must not believe that it has rotated the key.
    private async Task CheckSavedAsync()
    {
        await SendAsync(null);
        (string file, string[] saved) = (copy.Path, [.. _saved.Select(RawKeys.NameOf)]);
        if (saved.Length < 2 || !_nodes.Any(node => saved.Contains(node.Current)))
            throw Refused($"{file} exists, and is not from an unfinished rotation of this cluster; keep it, and name a new file");
        if (_nodes.All(node => node.Current == saved[0] && !node.Stored.Intersect(saved[1..]).Any()))
            throw Refused($"the rotation to the key in {file} is already complete; to rotate again, name a new file");
    }

    private async Task SwitchAsync(string next, ClusterStatus status)
    {
        // A node that presents the certificate of the new key too early is shut out by those that do not trust it yet.
        await RepeatAsync(new KeyOrder(KeyStep.Add, [_saved[0]]), node => node.Accepted, "stored the new key");
        await calls.RunAsync(MasterKeyActions.Use, new MasterKeyRequest(next));
        await RepeatAsync(null, node => node.Current == next, "switched to the new key");
        await copy.ConfirmAsync(calls, status, [.. _saved.Select(RawKeys.NameOf)]);
        calls.Progress.WriteLine("All nodes use the new key. Waiting until nothing needs the old one.");
    }

    private async Task<MasterKeyList> FinishAsync(bool keepsOld)
    {
        MasterKeyList list = await calls.PollAsync(() => calls.RunAsync(MasterKeyActions.List), IsRewrapped, timeoutSeconds);
        if (!IsRewrapped(list))
            throw Refused(list.Message);
        string file = copy.Path;
        string keep = $"Keep {file} in a safe place outside the cluster: new backups need the new key, and older backups need "
            + "the old one. The file has both. If you used 's3d setup', copy the key file of a host into its directory.";
        if (keepsOld)
            return list with { Message = $"The hosts keep the old key until you repeat this without --keep-old-key. {keep}" };
        string[] old = [.. _saved[1..].Select(RawKeys.NameOf)];
        await RepeatAsync(
            new KeyOrder(KeyStep.Remove, _saved[1..]), node => !node.Stored.Intersect(old).Any(), "removed the old key");
        list = await calls.RunAsync(MasterKeyActions.List);
        foreach (string external in _nodes.SelectMany(node => node.ExternalFiles ?? []).Distinct())
        {
            calls.Progress.WriteLine($"Old keys of {external} are now in {external}{MasterKeyFiles.RetiredSuffix}ID on its "
                + "hosts. If another store uses that key file too, append them to it again. Otherwise delete them.");
        }

        string others = list.Keys.Count > 1 ? $" {list.Message}" : "";
        return list with { Message = $"The old key is removed from the key files of all hosts. {keep}{others}" };

        static bool IsRewrapped(MasterKeyList keys) => keys.Keys.All(key => key.State != MasterKeyStates.Former);
    }

    // A node that restarts has a new ECDH key, and gets a new envelope in the next round.
    private async Task RepeatAsync(KeyOrder? order, Func<KeyHolder, bool> isDone, string goal)
    {
        HashSet<uint> silent = [];
        long started = calls.Context.Time.GetTimestamp();
        KeyHolder? late = await calls.PollAsync(
            async () =>
            {
                await SendAsync(order);
                bool isSlow = calls.Context.Time.GetElapsedTime(started) > Patience;
                foreach (KeyHolder node in _nodes.Where(node => isSlow && node.Current is null && silent.Add(node.Node)))
                    calls.Progress.WriteLine($"Waiting for node {node.Node}, which does not respond.");
                return _nodes.FirstOrDefault(node => !node.IsSettled || !isDone(node));
            },
            node => node is null,
            timeoutSeconds);
        if (late is not null)
            throw Refused($"node {late.Node} has not {goal} in time; check 's3d status'");
    }

    private async Task SendAsync(KeyOrder? order)
    {
        KeyEnvelope[] envelopes = order is null
            ? []
            : [.. _nodes.Where(node => node.Current is not null).Select(node => order.Seal(node, KeyOf(node.Current!)))];
        _nodes = (await calls.RunAsync(MasterKeyActions.Distribute, new KeyDistribution(envelopes))).Nodes;
        if (_nodes.FirstOrDefault(node => node.Problem is not null) is { } refusing)
            throw Refused($"node {refusing.Node}: {refusing.Problem}{(_saved is [] ? ". Nothing was changed" : "")}");
    }

    private byte[] KeyOf(string id) => hostKeys.Concat(_saved).FirstOrDefault(key => RawKeys.NameOf(key) == id)
        ?? throw Refused($"the cluster uses master key {id}, which is not in --data-dir or --encryption-key-file; correct that");
}
