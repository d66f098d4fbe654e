using System.CommandLine;
using Predastore.Host.Terminal;
using static Predastore.Host.Commands.Admin.Identities.IdentityVerb;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin encryption-key</c>: the keyring for SSE-KMS.</summary>
internal static class EncryptionKeyCommands
{
    public static Command Create(CommandContext context) => new("encryption-key", "Manage the encryption keys for SSE-KMS.")
    {
        Make("list", "List the keys.", "ListEncryptionKeys", [], Table("Keys", ("Key", "KeyName"), ("Status", "Status"), ("Created", "Created"))).Create(context),
        Make("add", "Add a key. Keys cannot be removed, because their objects would become unreadable.", "CreateEncryptionKey",
            [(Needed("--name", "The name of the key."), "KeyName")], Done("The key is created.")).Create(context),
        Make("disable", "Disable a key for new objects. Existing objects stay readable.", "SetEncryptionKeyStatus",
            [(Needed("--name", "The name of the key."), "KeyName")], Done("The key is disabled."), ("Status", "Disabled")).Create(context),
        Make("enable", "Enable a disabled key for new objects.", "SetEncryptionKeyStatus",
            [(Needed("--name", "The name of the key."), "KeyName")], Done("The key is enabled."), ("Status", "Enabled")).Create(context),
    };
}
