using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Extends the revocation of a key or a user to their <see cref="Creations"/>, unless the call says to keep those. That only
/// takes access away and can be undone, so it needs no further permission. A removal that would affect other identities or
/// remotes needs a decision. One instance serves all attempts of one call.
/// </summary>
internal sealed class Revocation
{
    /// <summary>The parameter with the decision.</summary>
    public const string Parameter = "Created";

    private const string Revoke = "revoke", Keep = "keep";
    private const int KeysAtOnce = 10, RoundsMax = 20;

    private const string OfSite = "The connection to another site stays, and that site receives all objects and keys. "
        + "'s3d admin site leave' ends it, and 's3d admin remote revoke' an unused key for it.";

    private readonly List<string> _remarks = [];
    private bool _hasBegun;

    /// <summary>The sentences of <see cref="EndAsync"/>, from the result of a call that returns nothing else.</summary>
    public static IEnumerable<string> RemarksOf(object?[] content)
        => content.OfType<XElement>().Elements().Select(one => one.Value);

    /// <summary>Enables the keys that were disabled with a key or user. The caller needs the permission for each.</summary>
    public static async Task UndoAsync(IamCall call, IdentityRow creator)
    {
        call.RequireLevel(Feature.Creators, "Enabling the keys that were disabled with another");
        string name = Creators.NameOf(creator);
        await ChangeAsync(
            call, await Creations.AllKeys(call.Gate, call.Cancel).Where(key => key.DisabledWith == name).ToListAsync(call.Cancel),
            (step, key) =>
            {
                if (key.DisabledWith == name)
                    KeyActions.SetStatus(step, key, isInactive: false);
            });
    }

    /// <summary>Before the commit. A removal cannot be repeated, so it begins with what its key or user has created.</summary>
    /// <exception cref="IamError">DeleteConflict, and nothing has changed.</exception>
    public async Task BeginAsync(IamCall call)
    {
        string? decision = call.OneOf(Parameter, Revoke, Keep);
        if (_hasBegun || call.Change is not { Deletes.Count: > 0 } || await Scope.OfAsync(call, call.Cancel) is not { } scope)
            return;
        Creations found = await scope.FindAsync(call);
        bool affectsOthers = found.Count > found.Keys.Count(key => call.Revoked.Exists(one => one.Owner == key.Owner));

        // An import carries out what was decided at its source.
        if (!call.Caller.CopiesPolicies && (found.HasSite || found.Sources.Count > 0 || (affectsOthers && decision is null)))
        {
            IdentityRow removed = call.Revoked[^1];
            string kind = removed.Kind == IdentityType.IdentityKey ? "key" : "user";
            throw IamError.DeleteConflict(
                $"The {kind} {removed.Name} has created {await found.DescribeAsync(call)}, and could still use them. Nothing was "
                + $"changed. Choose whether to revoke or keep them, with 's3d admin {kind} remove --created revoke|keep' or in "
                + string.Join(' ', ["the console.", .. WhatStays(found)]));
        }

        _hasBegun = true;
        await RevokeAsync(call, scope, found);
    }

    /// <summary>After the commit, when the revoked key or user can create nothing more.</summary>
    /// <returns>What an administrator is told.</returns>
    public async Task<object?[]> EndAsync(IamCall call)
    {
        if (await Scope.OfAsync(call, CancellationToken.None) is not { } scope)
            return [];
        bool isAdminCall = call.Caller.IsAuthorized;
        call = call.AsStore();

        // A key can create another until it is disabled itself.
        Creations found = await scope.FindAsync(call);
        for (int round = 0; found.Count > 0; round++)
        {
            if (round == RoundsMax)
                throw new IamError("ConcurrentModification", 409, $"These are still in use: {await found.DescribeAsync(call)}.");
            await RevokeAsync(call, scope, found);
            found = await scope.FindAsync(call);
        }

        _remarks.AddRange(WhatStays(found));
        if (scope.Spared is { } own)
            _remarks.Add($"Your own key {own.Id} was created with the revoked one. It stays, with all that it has created.");
        return isAdminCall && _remarks.Count > 0 ? [IamXml.List("Remarks", _remarks, remark => remark)] : [];
    }

    private static IEnumerable<string> WhatStays(Creations found) => found.Sources
        .Select(name => $"A migration takes objects, users and settings from the remote {name}. Cancel it, or check the remote "
            + "and set it again with 's3d admin remote set'.")
        .Concat(found.HasSite ? [OfSite] : []);

    private static async Task ChangeAsync(IamCall call, List<IdentityRow> keys, Action<IamCall, IdentityRow> change)
    {
        foreach (IdentityRow[] some in keys.GroupBy(key => key.Account).SelectMany(account => account.Chunk(KeysAtOnce)))
        {
            await IamApi.ChangeAsync(call, some[0].Account, async step =>
            {
                foreach (IdentityRow key in await step.FindAsync(IdentityType.IdentityKey, some.Select(one => one.Id)))
                    change(step, key);
            });
        }
    }

    private async Task RevokeAsync(IamCall call, Scope scope, Creations found)
    {
        call = call.AsStore();
        if (found.Keys.Count > 0)
            _remarks.Add($"Also disabled: {await new Creations(found.Keys, [], [], HasSite: false).DescribeAsync(call)}.");
        await ChangeAsync(call, found.Keys, (step, key) =>
        {
            if (key.Inactive || scope.CreatorAmong(key.Creators) is not { } creator)
                return;
            step.Target = $"disabled with {creator.Name}";
            KeyActions.SetStatus(step, key, isInactive: true);
            key.DisabledWith = Creators.NameOf(creator);
        });
        foreach ((Command command, string name, string remark) in found.Closings(call.Gate))
        {
            command.Audit = new AuditRow
            {
                Who = call.Caller.Name,
                From = call.Caller.From,
                RequestId = call.Caller.RequestId,
                Action = call.Action,
                Target = $"{name}, closed with {scope.Revoked[^1].Name}",
            };
            CommandResult result = await call.Gate.Store.ExecuteAsync(command, call.Cancel);
            StoreResults.Require(result.Code, result.Message);
            _remarks.Add(remark);
        }
    }

    /// <param name="Revoked">The keys and users whose creations are revoked.</param>
    /// <param name="Spared">The caller's own key, if it is among those.</param>
    /// <param name="FromMs">See <see cref="IamCaller.RevokesFromMs"/>.</param>
    private sealed record Scope(List<IdentityRow> Revoked, IdentityRow? Spared, long FromMs)
    {
        /// <summary>Null if the call revokes no creations.</summary>
        public static async Task<Scope?> OfAsync(IamCall call, CancellationToken cancel)
        {
            if (call.Revoked.Count == 0 || call[Parameter] == Keep || call.Gate.Store.FeatureLevel < Feature.Creators)
                return null;
            var scope = new Scope(call.Revoked, Spared: null, call.Caller.RevokesFromMs);
            IdentityRow? own = await Creators.KeyOfAsync(call.Gate, call.Caller.Key, cancel);
            return IsRotation(call, own) ? null
                : own is null || scope.CreatorAmong(own.Creators) is null || scope.IsRevoked(own) ? scope
                : scope with { Spared = own };
        }

        public IdentityRow? CreatorAmong(IEnumerable<string> creators)
            => Spared is not null && Creators.Include(creators, Creators.NameOf(Spared))
                ? null
                : Revoked.FindLast(one => Creators.Include(creators, Creators.NameOf(one)));

        public async Task<Creations> FindAsync(IamCall call)
        {
            Creations found = await Creations.FindAsync(call.Gate, creators => CreatorAmong(creators) is not null, call.Cancel);
            found.Keys.RemoveAll(key => key.Id == Spared?.Id || IsRevoked(key) || key.CreatedMs < FromMs);
            return found;
        }

        // Programs that rotate a key cannot say to keep the rest. They retire the old key with itself, or with its successor.
        private static bool IsRotation(IamCall call, IdentityRow? own)
            => call is { Action: "UpdateAccessKey" or "DeleteAccessKey", Revoked: [var old] } && call[Parameter] is null
                && (old.Id == (call.Caller.Key?.Session?.Key?.Id ?? call.Caller.Key?.Id)
                    || (own?.Owner == old.Owner && own.Creators.Contains(Creators.NameOf(old))));

        private bool IsRevoked(IdentityRow key)
            => Revoked.Exists(one => one.Id == (one.Kind == IdentityType.IdentityKey ? key.Id : key.Owner));
    }
}
