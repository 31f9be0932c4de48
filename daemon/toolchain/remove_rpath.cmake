# Removes the library search path from the file PROGRAM. conda-forge's `gxx` writes its own folder into
# whatever it links. Root's programs would then load libraries from a folder that belongs to the builder.
file(RPATH_REMOVE FILE "${PROGRAM}")
