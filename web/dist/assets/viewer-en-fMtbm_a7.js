var e=`picture-previous = Previous image
picture-next = Next image
picture-place = { $place } of { $all }
picture-failed = No preview available. Download the image to view it.
`;export{e as default};