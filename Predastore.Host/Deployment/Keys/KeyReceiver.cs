using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Keys;

/// <summary>A node's side of a master key rotation: it carries out a <see cref="KeyOrder"/>, and reports its keys.</summary>
internal sealed class KeyReceiver(LocalMember member, ClusterNode node)
{
    // The nodes of one process share their key file.
    private static readonly Lock Editing = new();
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(1);

    // Never stored, so a stolen disk opens no captured envelope.
    private static readonly Lazy<ECDiffieHellman> Exchange = new(KeyOrder.NewExchange);

    private MasterKeys Masters => node.Masters.Keys;

    private ulong[] Loaded => [.. Masters.All.Select(key => key.Id)];

    private MasterKeyFiles Files => new(member.KeyFiles, [.. member.Input.KeyDirectories.Select(StoreKeys.MasterFileOf)]);

    /// <summary>Null while the node cannot take part.</summary>
    public KeyHolder? Respond(KeyDistribution request)
    {
        if (!node.IsReady || !Editing.TryEnter(LockTimeout))
            return null;
        try
        {
            KeyEnvelope? envelope = request.Envelopes?.FirstOrDefault(one => one?.Node == member.Node);
            ulong[] before = Loaded;
            return envelope is not null && KeyOrder.Open(envelope, Exchange.Value, Masters.Current) is { } order
                && TryCarryOut(order)
                ? Report(accepted: true) with { Changes = ChangesSince(before) }
                : Report(accepted: false);
        }
        catch (Exception error) when (error is MasterKeyException or IOException or UnauthorizedAccessException)
        {
            return Report(accepted: false) with { Problem = error.Message };
        }
        finally
        {
            Editing.Exit();
        }
    }

    private bool TryCarryOut(KeyOrder order)
    {
        HashSet<ulong> ids = [.. order.Keys.Select(RawKeys.IdOf)];
        switch (order.Step)
        {
            case KeyStep.Check:
                Files.Check(Masters.Current.Id);
                break;
            case KeyStep.Add when node.Reports.LastSeen!.MasterKeys.Any(
                row => ids.Contains(row.Id) && row.State != MasterKeyState.MasterKeyCurrent):
                throw new MasterKeyException("the cluster has used that key before; name a new file with --save-to");
            case KeyStep.Add:
                Files.Add(order.Keys, Masters.Current.Id);
                break;
            case KeyStep.Remove when IsSettled() && !ids.Overlaps(Masters.Needed) && !ids.Overlaps(node.Reports.Own().CopyKeys):
                Files.Remove(order.Keys);
                break;
            default:
                return false;
        }

        if (!HasLoaded(MemberKeys.Read(member.KeyFiles)))
            Masters.Renew(KeyFiles.Load(member.KeyFiles));
        return true;
    }

    private KeyHolder Report(bool accepted) => new(
        member.Node, MasterKey.NameOf(Masters.Current.Id), [.. Files.Stored.Select(MasterKey.NameOf)],
        Exchange.Value.ExportSubjectPublicKeyInfo(), IsSettled(), accepted, ExternalFiles: [.. Files.External]);

    private string[] ChangesSince(ulong[] before) =>
    [
        .. Loaded.Except(before).Select(id => $"added master key {MasterKey.NameOf(id)}"),
        .. before.Except(Loaded).Select(id => $"removed master key {MasterKey.NameOf(id)}"),
    ];

    private bool HasLoaded(byte[] keys) => MemberKeys.IdsIn(keys).ToHashSet().SetEquals(Loaded);

    // The member's jobs follow the key files. After a crash, it must start with any one of these keys, and be trusted.
    private bool IsSettled()
    {
        byte[] keys = MemberKeys.Read(member.KeyFiles);
        string current = MasterKey.NameOf(Masters.Current.Id);
        MemberState? saved = member.Input.ReadSaved(member);
        return HasLoaded(keys) && saved?.MasterKey == current && member.Authority.KeyId == current
            && member.Authorities.Select(one => one.KeyId).ToHashSet().SetEquals(MemberKeys.IdsIn(keys).Select(MasterKey.NameOf))
            && RawKeys.Split(keys).All(key => ClusterSecrets.Decrypt(saved.Secrets, key) is not null);
    }
}
