using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>What users, groups, roles and policies have in common: names, paths, tags.</summary>
internal static class Named
{
    /// <exception cref="IamError">EntityAlreadyExists.</exception>
    public static async Task RequireFreeAsync(IamCall call, IdentityType kind, string name)
    {
        if (await call.PeekAsync(kind, name) is not null)
            throw IamError.Exists($"The {Arns.NameOf(kind)} {name}");
        if (kind == IdentityType.IdentityUser)
            await DirectoryRows.RequireNoLoginAsync(call, name);
    }

    /// <summary>A new row, if the caller may create it and its name is free. The caller completes and puts it.</summary>
    public static async Task<IdentityRow> NewAsync(IamCall call, IdentityType kind, string name, string path = "/")
    {
        call.Require(Arns.Of(kind, call.Account, path, name));
        await RequireFreeAsync(call, kind, name);
        return call.New(kind, name, path);
    }

    /// <summary>An action that finds one row, changes it, and returns nothing.</summary>
    public static IamAction Change(Func<IamCall, Task<IdentityRow>> find, Action<IamCall, IdentityRow> change) => async call =>
    {
        IdentityRow row = await find(call);
        change(call, row);
        call.Put(row);
        return [];
    };

    /// <summary>An action that finds one row, deletes it, and returns nothing.</summary>
    public static IamAction Delete(Func<IamCall, Task<IdentityRow>> find) => async call =>
    {
        call.Delete(await find(call));
        return [];
    };

    /// <summary>Refuses to delete what still has policies.</summary>
    /// <exception cref="IamError">DeleteConflict.</exception>
    public static void RequireBare(IdentityRow row)
    {
        if (row.Policies.Count > 0)
            throw IamError.DeleteConflict("Cannot delete entity, must detach all policies first.");
        if (row.Inline.Count > 0)
            throw IamError.DeleteConflict("Cannot delete entity, must delete policies first.");
    }

    public static async Task<object?[]> RenameAsync(IamCall call, IdentityType kind, string parameter, string newParameter, int max)
    {
        IdentityRow row = await call.FindAsync(kind, call.Needed(parameter));
        string name = call[newParameter] is null ? row.Name : call.NeededName(newParameter, max);
        string path = call["NewPath"] is null ? row.Path : call.Path("NewPath");
        await call.RequireAsync(Arns.Of(kind, call.Account, path, name), row);
        if (Arns.Fold(name) != row.Folded)
            await RequireFreeAsync(call, kind, name);
        bool takesName = kind == IdentityType.IdentityUser && Arns.Fold(name) != row.Folded;
        (row.Name, row.Path) = (name, path);
        call.Put(row);

        // Admin permissions that are later granted to this name may be meant for somebody else.
        if (takesName && !call.Caller.ManagesAdministrators && await call.LevelOfSitesAsync() >= Feature.Administrators)
            (await call.KeysOfAsync(row.Id)).ForEach(key => call.Put(new IdentityRow(key) { Delegated = true }));
        return [];
    }

    /// <summary>Tag, Untag and List..Tags of a kind.</summary>
    public static IEnumerable<KeyValuePair<string, IamAction>> Tagging(string name, Func<IamCall, Task<IdentityRow>> find)
    {
        yield return new("Tag" + name, Change(find, (call, row) =>
        {
            foreach (Pair tag in call.Tags())
            {
                Remove(row, tag.Name);
                row.Tags.Add(tag);
            }

            if (row.Tags.Count > IamText.TagsMax)
                throw IamError.Limit($"Cannot have more than {IamText.TagsMax} tags.");
        }));
        yield return new("Untag" + name, Change(find, (call, row) =>
        {
            foreach (string key in call.Members("TagKeys"))
                Remove(row, key);
        }));
        yield return new($"List{name}Tags", async call =>
        {
            IdentityRow row = await find(call);
            return Paging.List(call, "Tags", [.. row.Tags.OrderBy(tag => tag.Name, StringComparer.OrdinalIgnoreCase)],
                tag => new object[] { new XElement("Key", tag.Name), new XElement("Value", tag.Value) });
        });
    }

    private static void Remove(IdentityRow row, string key)
    {
        if (row.Tags.FirstOrDefault(tag => string.Equals(tag.Name, key, StringComparison.OrdinalIgnoreCase)) is { } old)
            row.Tags.Remove(old);
    }
}
