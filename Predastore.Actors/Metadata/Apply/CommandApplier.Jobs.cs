using System.Text;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The cursors of background jobs. The last one in the log holds.</content>
internal sealed partial class CommandApplier
{
    private const int CursorNameCharsMax = 64, CursorBytesMax = 4096;

    private CommandResult Set(SetJobCursor set)
    {
        byte[] cursor = Encoding.UTF8.GetBytes(set.Cursor);
        if (set.Name.Length is 0 or > CursorNameCharsMax || cursor.Length > CursorBytesMax)
        {
            return Refuse(
                ResultCode.ResultRefused,
                $"a cursor needs a name of 1 to {CursorNameCharsMax} characters, and has at most {CursorBytesMax} bytes");
        }

        if (cursor.Length == 0)
            _rows.Delete(KeySchema.JobCursor(set.Name));
        else
            _rows.PutRaw(KeySchema.JobCursor(set.Name), cursor);
        return Ok();
    }
}
